// Package examples sends every example of api/openapi.yaml to a real node, and compares the replies.
// With the build tag system, it also runs the guides' main calls in a shell.
//
// The node's clock stands at the time that the story sets, so dates and amounts are the same on any day. In a reply:
//
//   - EXAMPLE and a number from 10 to 99 stand for an ID or secret that the server makes. Later examples with the same
//     word get the same value. Where a schema wants hexadecimal digits, 30 zeros or more replace EXAMPLE.
//   - An ellipsis (…) stands for any text in its line or, at the start of a line, for any lines.
//   - If the summary begins with "The first two", lists are cut after two items.
package examples
