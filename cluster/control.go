package cluster

import (
	"bytes"
	"encoding/json"

	"github.com/vmihailenco/msgpack/v5"
)

// Control messages are what nodes ask each other off the hot path: the status of their replicas, their past, and the
// questions of Ask. They are MessagePack. Members are named by their json tags, and unknown ones are skipped.
//
// Gossip and the messages that form a cluster are JSON.

// Marshal encodes a struct or slice as a control message.
func Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	encoder := msgpack.NewEncoder(&b)
	encoder.SetCustomStructTag("json")
	encoder.UseCompactInts(true)
	err := encoder.Encode(v)
	return b.Bytes(), err
}

// Unmarshal decodes a control message that may also be JSON, which a node of release 1.1 sends until its directory is open.
func Unmarshal(message []byte, into any) error {
	if len(message) == 0 || message[0] < 0x80 { // in MessagePack a number; its maps, arrays and nil are above
		return json.Unmarshal(message, into)
	}
	decoder := msgpack.NewDecoder(bytes.NewReader(message))
	decoder.SetCustomStructTag("json")
	return decoder.Decode(into)
}
