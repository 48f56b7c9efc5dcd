package guard

import (
	"io"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestGone(t *testing.T) {
	require.False(t, (&script{}).guarded().Gone(), "without a socket nothing is known")
	_, visit := receive(t, 2, 2)
	client, plain := visit()
	secure := &Conn{Conn: wrapped{under: plain.Conn}}
	_, err := io.WriteString(client, goodGet)
	require.NoError(t, err)
	require.False(t, plain.Gone())
	require.False(t, secure.Gone())
	require.NoError(t, client.Close())
	require.Eventually(t, plain.Gone, time.Minute, time.Millisecond)
	require.True(t, secure.Gone())
	require.Equal(t, []string{goodGet + "!"}, reads(plain, 1000), "looking reads nothing")
	require.NoError(t, plain.Close())
	require.True(t, plain.Gone())
}

func TestUnreadHeaderKeepsItsPlace(t *testing.T) {
	_, visit := receive(t, 2, 2)
	client, server := visit()
	var r relay
	r.waiting.PushBack(awaited{server.Conn, time.Now().Add(-time.Minute)})
	_, err := io.WriteString(client, headerV1)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return unread(server.Conn) }, time.Minute, time.Millisecond)

	r.makeWay()
	header := make([]byte, len(headerV1))
	_, err = io.ReadFull(server.Conn, header)
	require.NoError(t, err)

	r.makeWay()
	_, err = server.Conn.Read(header)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
}
