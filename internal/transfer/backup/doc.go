// Package backup copies the state of a cluster's groups to a folder or to S3-compatible storage, and brings
// it back as the data folder of a new cluster.
//
// A node captures its replicas and sends their files (Sender), encrypted. A Store keeps each file once, under a
// name that is derived from its content: most files of a database stay as they are, so a later backup sends
// only what is new. The node remembers those names, so it reads only what is new, too.
// What a backup consists of is in its description, a file of JSON.
package backup
