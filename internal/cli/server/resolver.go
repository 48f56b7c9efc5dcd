package server

import (
	"bufio"
	"net"
	"os"
	"strings"
)

// resolverOf returns the DNS resolver to use, as "host:port": the configured one, else the
// first in resolv.conf(5); empty if there is none.
func resolverOf(configured, resolvConf string) string {
	if configured != "" {
		return configured
	}
	file, err := os.Open(resolvConf)
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }()
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		if fields := strings.Fields(lines.Text()); len(fields) >= 2 && fields[0] == "nameserver" {
			return net.JoinHostPort(fields[1], "53")
		}
	}
	return ""
}
