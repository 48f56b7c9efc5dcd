package wire

// Page is the reply to a list request.
type Page[T any] struct {
	Items []T     `json:"items"`
	Next  *string `json:"next_cursor"`
}

// NewPage converts items to a page; next is empty on the last one.
func NewPage[S, T any](items []S, next string, show func(*S) T) Page[T] {
	p := Page[T]{Items: make([]T, len(items))}
	for i := range items {
		p.Items[i] = show(&items[i])
	}
	if next != "" {
		p.Next = &next
	}
	return p
}
