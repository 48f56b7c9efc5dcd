package licenseclient

import "context"

const pathPreview = "/api/v1/licenses/preview"

// Preview says what a checkout would get at this moment.
type Preview struct {
	Granted bool `json:"granted"`
	Count   int  `json:"count"`
	// ProductID is the request's, or that of a fallback. Of a job that would be refused, it is the product that it is refused for.
	ProductID    string `json:"product_id,omitempty"`
	OverageCount int    `json:"overage_count"` // part of Count, if it would be granted
	// If it would be refused:
	Reason Code   `json:"reason,omitempty"`
	Detail string `json:"detail,omitempty"` // for a human reader
}

func (p *Preview) complete() bool { return p.Granted || p.Reason != "" }

// Preview asks whether a checkout would be granted, and if not, why. It takes no seat and costs nothing, and
// somebody else may take the seat before a checkout does. It asks about this moment, whatever request.Wait is.
// An agent refuses it with ErrMethodNotAllowed.
func (c *Client) Preview(ctx context.Context, request CheckoutRequest) (*Preview, error) {
	one, err := c.prepare(&request)
	if err != nil {
		return nil, err
	}
	one.path, one.key = pathPreview, ""
	var preview Preview
	if _, err := c.do(ctx, one.call(""), &preview); err != nil {
		return nil, err
	}
	return &preview, nil
}
