// Package guard sits between the socket and fasthttp, and refuses requests that two HTTP
// parsers could interpret differently. It also limits and paces the connections of a port, and reads
// their PROXY headers.
//
// It implements RFC 9112 with the limits of package core, and imports nothing else of this
// module, so that its fuzz targets build in seconds. It must not depend on what a request asks
// for.
package guard
