// Package agent answers the applications' API on a machine or at a site; docs/developers/run-the-agent.md is its manual.
//
// A server (NewServer) reads the calls and finds the processes behind them. One of two backends
// decides them: a Relay asks the server, and a Site grants seats of the allotments that it holds.
// Submit is the connected side of a Site's files.
package agent
