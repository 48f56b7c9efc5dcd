package edge

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// BenchmarkEdge is a checkout as far as the edge alone goes: routing, host,
// key, decoding and a reply, with the group's answer made up.
func BenchmarkEdge(b *testing.B) {
	p := apitest.NewPool(b, 10, 0)
	p.Checkout("u").Wants(b, 201, "")
	var ctx fasthttp.RequestCtx
	var request fasthttp.Request
	request.SetRequestURI(apitest.PathCheckout)
	request.Header.SetMethod("POST")
	request.SetHost(string(p.Tenant) + ".localhost")
	request.Header.Set("Authorization", "Bearer "+p.Key)
	request.SetBodyString(`{"product_id":"cad","user":"alice@example.com"}`)
	var lease license.LeaseResult
	ctx.Init(&request, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}, quiet{})
	b.ReportAllocs()
	for b.Loop() {
		c := liveEdge().Acquire(&ctx)
		at, refused := c.host()
		require.Nil(b, refused)
		rows, _ := liveEdge().router.find(ctx.URI().Path())
		c.Route, c.Tenant = choose(rows, ctx.Method()), at.tenant
		if p := c.authenticate(); p != nil {
			b.Fatal(p)
		}
		c.Decoder.DecodeOperation(ctx.Request.Body(), 1, &c.Op)
		if !c.Decoded() {
			b.Fatal("not decoded")
		}
		c.Out = append(wire.AppendGrant(append(c.Out[:0], '{'), &lease), '}')
		c.Reply(201)
		liveEdge().Release(c)
	}
}

// BenchmarkCheckoutUnsampled is BenchmarkCheckout on a node that has a receiver for traces.
func BenchmarkCheckoutUnsampled(b *testing.B) {
	cfg := &liveEdge().cfg
	sampleNothing(cfg)
	defer func() { cfg.Tracer, cfg.Sampler = nil, nil }()
	BenchmarkCheckout(b)
}

// BenchmarkCheckout is a checkout and its return through guard, fasthttp and
// a real group of one replica, by one caller per connection.
func BenchmarkCheckout(b *testing.B) {
	p := apitest.NewPool(b, 1_000_000, 0)
	uri := "http://" + apitest.Live.Edge
	checkout := `{"product_id":"cad","user":"alice@example.com"}`
	b.ReportAllocs()
	b.SetParallelism(32)
	b.RunParallel(func(pb *testing.PB) {
		client := &fasthttp.HostClient{Addr: apitest.Live.Edge, Dial: func(addr string) (net.Conn, error) { return net.Dial("tcp", addr) }}
		var request fasthttp.Request
		var response fasthttp.Response
		ask := func(path string, body []byte, status int) []byte {
			request.Reset()
			request.SetRequestURI(uri + path)
			request.Header.SetMethod("POST")
			request.SetHost(string(p.Tenant) + ".localhost")
			request.UseHostHeader = true
			request.Header.Set("Authorization", "Bearer "+p.Key)
			request.SetBody(body)
			if err := client.Do(&request, &response); err != nil {
				b.Error(err)
			}
			if response.StatusCode() != status {
				b.Errorf("%d %s", response.StatusCode(), response.Body())
			}
			return response.Body()
		}
		back := make([]byte, 0, 64)
		for pb.Next() {
			body := ask(apitest.PathCheckout, []byte(checkout), 201)
			// {"lease_id":"lease-N",…
			id := body[len(`{"lease_id":"`):]
			for i, c := range id {
				if c == '"' {
					id = id[:i]
					break
				}
			}
			back = append(append(append(back[:0], `{"lease_id":"`...), id...), `"}`...)
			ask(apitest.PathReturn, back, 200)
		}
	})
}
