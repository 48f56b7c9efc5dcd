package edge

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPathsWithIDs(t *testing.T) {
	r := newRouter([]Route{{Method: "GET", Path: "/a/{id}"}, {Method: "PUT", Path: "/a/{id}"}, {Method: "POST", Path: "/a/{id}/b"}, {Method: "DELETE", Path: "/a/c"}},
		func(Audience) bool { return true })
	for path, want := range map[string]string{
		"/a/x": "GET, HEAD, PUT x", "/a/x/b": "POST x", "/a/c": "DELETE ", "/a/": " ", "/a//b": " ", "/b/x": " ", "/a/x/c": " ", "/a/x/y/b": " ",
	} {
		rows, id := r.find([]byte(path))
		require.Equal(t, want, allowed(rows)+" "+string(id), path)
	}
}
