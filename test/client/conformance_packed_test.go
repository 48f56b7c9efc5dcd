//go:build clients

package client

import (
	"encoding/json"
	"io"
	"net/http"

	"github.com/vmihailenco/msgpack/v5"
)

func isPacked(header http.Header) bool {
	return header.Get("Content-Type") == "application/vnd.msgpack"
}

// batchBody is the request of a batch.
type batchBody struct {
	Nonce      string   `json:"-" msgpack:"nonce,omitempty"`
	Operations []object `json:"operations" msgpack:"operations"`
}

func (b *batchBody) decode(header http.Header, body []byte) error {
	if isPacked(header) {
		return msgpack.Unmarshal(body, b)
	}
	return json.Unmarshal(body, b)
}

func packedOf(v any) []byte {
	packed, err := msgpack.Marshal(v)
	if err != nil {
		panic(err)
	}
	return packed
}

// passPacked returns the cluster's reply in MessagePack as a fault leaves it. Each result keeps its bytes.
func (p *proxies) passPacked(body io.Reader, operations []*operation, f *fault) []byte {
	var reply struct {
		Signature string
		Results   []msgpack.RawMessage
	}
	if err := msgpack.NewDecoder(body).Decode(&reply); err != nil {
		panic(http.ErrAbortHandler)
	}
	if f.Forge != nil {
		reply.Signature = f.Forge.sign(reply.Signature, "")
	}
	if all := reply.Results; f.Results != nil {
		reply.Results = nil
		for _, i := range f.Results {
			reply.Results = append(reply.Results, all[i])
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	operations[0].packedReply = packedOf([]any{reply.Signature, reply.Results})
	return operations[0].packedReply
}
