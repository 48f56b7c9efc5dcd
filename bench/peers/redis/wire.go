//go:build linux

package redis

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"strconv"
)

// wire speaks as much RESP as a call needs, because a client's cost counts where
// client and servers share the processors: next to redigo it saves a tenth of
// the client's CPU time.
type wire struct {
	conn net.Conn
	in   *bufio.Reader
	out  []byte // reused
}

func newWire(conn net.Conn) *wire { return &wire{conn: conn, in: bufio.NewReader(conn)} }

// callAndWait sends a function's call and a WAIT for replicas in one packet.
// args are the function's name, the number of its keys, keys and arguments. done
// is the function's reply, an integer or several. Too few replicas are an error.
func (w *wire) callAndWait(args ...string) (done []int, err error) {
	w.out = appendCommand(w.out[:0], "FCALL", args...)
	w.out = append(w.out, waitCommand...)
	if _, err := w.conn.Write(w.out); err != nil {
		return nil, err
	}
	done, err = w.integers()
	if err != nil && !errors.As(err, new(refusal)) {
		return nil, err
	}
	// The second reply has to be taken from the connection in any case.
	replicas, waitErr := w.integer()
	if waitErr == nil && replicas < waitReplicas {
		waitErr = fmt.Errorf("%d replicas acknowledged within %v", replicas, waitTimeout)
	}
	return done, errors.Join(err, waitErr)
}

var waitCommand = appendCommand(nil, "WAIT", strconv.Itoa(waitReplicas), strconv.FormatInt(waitTimeout.Milliseconds(), 10))

// appendCommand adds a command to b: *<words>\r\n, then $<bytes>\r\n<word>\r\n
// for each word.
func appendCommand(b []byte, name string, args ...string) []byte {
	b = append(b, '*')
	b = strconv.AppendInt(b, int64(1+len(args)), 10)
	b = append(b, "\r\n"...)
	b = appendWord(b, name)
	for _, arg := range args {
		b = appendWord(b, arg)
	}
	return b
}

func appendWord(b []byte, word string) []byte {
	b = append(b, '$')
	b = strconv.AppendInt(b, int64(len(word)), 10)
	b = append(b, "\r\n"...)
	b = append(b, word...)
	return append(b, "\r\n"...)
}

// refusal is an error that Redis answered: the connection goes on.
type refusal string

func (r refusal) Error() string { return "redis: " + string(r) }

// integers reads a reply: *<number of integers>\r\n before them, or a single one.
func (w *wire) integers() ([]int, error) {
	n := 1
	if first, err := w.in.Peek(1); err != nil {
		return nil, err
	} else if first[0] == '*' {
		if n, err = w.integer(); err != nil {
			return nil, err
		}
	}
	all := make([]int, n)
	for i := range all {
		var err error
		if all[i], err = w.integer(); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// integer reads one line: :<n>\r\n, *<n>\r\n, or -<error>\r\n.
func (w *wire) integer() (int, error) {
	line, err := w.in.ReadSlice('\n')
	if err != nil {
		return 0, err
	}
	if len(line) < 3 {
		return 0, fmt.Errorf("redis: reply %q", line)
	}
	body := string(line[1 : len(line)-2])
	switch line[0] {
	case ':', '*':
		return strconv.Atoi(body)
	case '-':
		return 0, refusal(body)
	default:
		return 0, fmt.Errorf("redis: reply %q", line)
	}
}
