package cluster

import (
	"bytes"
	"encoding/json"

	"github.com/vmihailenco/msgpack/v5"
)

// Control messages are what nodes ask each other off the hot path: the status of their replicas, their past, and the
// questions of Ask. Members are named by their json tags in either encoding, and unknown ones are skipped.
//
// Gossip and the messages that form a cluster stay JSON, since a node reads them before it knows the format.

// msgpackFormat is the first format whose nodes read control messages in MessagePack. Earlier ones read JSON.
const msgpackFormat = 3

// Marshal encodes a struct or slice as a control message that every node of the cluster can read.
func (n *Node) Marshal(v any) ([]byte, error) { return marshalControl(n.Format(), v) }

func marshalControl(format uint8, v any) ([]byte, error) {
	if format < msgpackFormat {
		return json.Marshal(v)
	}
	var b bytes.Buffer
	encoder := msgpack.NewEncoder(&b)
	encoder.SetCustomStructTag("json")
	encoder.UseCompactInts(true)
	err := encoder.Encode(v)
	return b.Bytes(), err
}

// Unmarshal decodes a control message in either encoding, since nodes don't all hear of a new format at once.
func Unmarshal(message []byte, into any) error {
	if len(message) == 0 || message[0] < 0x80 { // in MessagePack a number; its maps, arrays and nil are above
		return json.Unmarshal(message, into)
	}
	decoder := msgpack.NewDecoder(bytes.NewReader(message))
	decoder.SetCustomStructTag("json")
	return decoder.Decode(into)
}
