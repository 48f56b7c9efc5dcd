package mgmt

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"net/url"
)

// pageSize is the most that the server lists at a time.
const pageSize = "100"

// Items iterates over a list, and reads its pages as they are needed. An error is the last thing that it yields.
func Items[T any](ctx context.Context, c Client, r Request) iter.Seq2[T, error] {
	type page struct {
		Items []T    `json:"items"`
		Next  string `json:"next_cursor"`
	}
	return func(yield func(T, error) bool) {
		var none T
		paged, seen := r, map[string]bool{}
		paged.Query = url.Values{"limit": {pageSize}}
		maps.Copy(paged.Query, r.Query)
		for {
			p, err := Reply[page](ctx, c, paged)
			if err == nil && seen[p.Next] {
				err = fmt.Errorf("%s %s: %w: the list does not end", r.Method, r.Path, ErrReply)
			}
			if err != nil {
				yield(none, err)
				return
			}
			for _, item := range p.Items {
				if !yield(item, nil) {
					return
				}
			}
			if p.Next == "" {
				return
			}
			seen[p.Next] = true
			paged.Query.Set("cursor", p.Next)
		}
	}
}

// All returns the items of a list. Without any, the slice is empty and not nil.
func All[T any](list iter.Seq2[T, error]) ([]T, error) {
	all := []T{}
	for item, err := range list {
		if err != nil {
			return nil, err
		}
		all = append(all, item)
	}
	return all, nil
}
