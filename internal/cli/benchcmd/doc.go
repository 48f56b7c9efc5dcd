// Package benchcmd has the command `bench`.
package benchcmd
