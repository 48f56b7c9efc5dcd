// Package edge serves the public address, and does what all its routes have in common: it finds host and
// route, checks the key or session, sheds load, and counts and logs the reply. Handlers get a Call, with which
// they read the request, ask the cluster and reply.
//
// The address is served by fasthttp, behind a guard that rejects what fasthttp would parse too leniently.
package edge
