package edge

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPathsWithIDs(t *testing.T) {
	r := newRouter([]Route{{Method: "GET", Path: "/a/{id}"}, {Method: "PUT", Path: "/a/{id}"}, {Method: "POST", Path: "/a/{id}/b"}, {Method: "DELETE", Path: "/a/c"},
		{Method: "PATCH", Path: "/a/{id}/b/{other}"}}, func(Audience) bool { return true })
	for path, want := range map[string]string{
		"/a/x": "GET, HEAD, PUT x", "/a/x/b": "POST x", "/a/c": "DELETE ", "/a/": " ", "/a//b": " ", "/b/x": " ", "/a/x/c": " ", "/a/x/y/b": " ",
		"/a/x/b/7": "PATCH x", "/a/x/b/": " ", "/a//b/7": " ", "/a/x/c/7": " ", "/a/x/b/7/8": " ", "*": " ",
	} {
		rows, id := r.find([]byte(path))
		require.Equal(t, want, allowed(rows)+" "+string(id), path)
	}
}
