package cmdutil

import (
	"errors"
	"net"
	"strconv"
	"strings"
)

var errAddress = errors.New("want host:port")

// SplitAddress splits host:port with a numeric port.
func SplitAddress(address string) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, errAddress
	}
	port, err = strconv.Atoi(text)
	if err != nil || port < 0 || port > 65535 {
		return "", 0, errAddress
	}
	return host, port, nil
}

// ValidNodeID reports whether id can name a node and its folder.
func ValidNodeID(id string) bool {
	if len(id) < 1 || len(id) > 63 || id[0] == '.' {
		return false
	}
	return !strings.ContainsFunc(id, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("._-", r)
	})
}
