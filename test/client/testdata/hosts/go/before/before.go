// Package before records the global state before the library is initialized. Of the packages whose imports
// are ready, Go initializes the first by name. So this one must import nothing that the library doesn't.
package before

import (
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"reflect"
	"runtime"
	"time"
)

// Imports is the state before the library's init functions.
var Imports = func() map[string]string {
	// The library copies this transport. Like a request, the first copy makes net/http set up HTTP/2 in the original.
	http.DefaultTransport.(*http.Transport).Clone()
	return State()
}()

// State describes what a library could change.
func State() map[string]string {
	transport := http.DefaultTransport.(*http.Transport)
	return map[string]string{
		"transport": fmt.Sprintf("%p %+v %+v", transport, exported(transport), transport.TLSClientConfig),
		"client":    fmt.Sprintf("%p %+v", http.DefaultClient, http.DefaultClient),
		"resolver":  fmt.Sprintf("%p %+v", net.DefaultResolver, exported(net.DefaultResolver)),
		"log":       fmt.Sprintf("%p %d %q", log.Writer(), log.Flags(), log.Prefix()),
		"process":   fmt.Sprintf("%q %d %p", os.Environ(), runtime.GOMAXPROCS(0), time.Local),
	}
}

func exported(pointer any) (fields []string) {
	for field, value := range reflect.ValueOf(pointer).Elem().Fields() {
		if field.IsExported() {
			fields = append(fields, fmt.Sprintf("%s:%v", field.Name, value))
		}
	}
	return fields
}
