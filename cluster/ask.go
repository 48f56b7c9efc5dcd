package cluster

import (
	"context"
	"sync"
)

// Answerer answers what nodes ask each other with Ask. Questions and answers are the program's own, encoded by Marshal.
type Answerer func(question []byte) ([]byte, error)

// AnswerWith sets who answers at this node.
func (n *Node) AnswerWith(answer Answerer) { n.answerer.Store(&answer) }

func (n *Node) answerAsked(question []byte) ([]byte, error) {
	answer := n.answerer.Load()
	if answer == nil {
		return nil, errUnknownMethod
	}
	return (*answer)(question)
}

// Ask asks every node the same, this one included, and returns the answers that came at once, by the nodes' ids.
func (n *Node) Ask(ctx context.Context, question []byte) map[string][]byte {
	answers := map[string][]byte{}
	if own, err := n.answerAsked(question); err == nil {
		answers[n.cfg.NodeID] = own
	}
	var mu sync.Mutex
	n.askPeers(ctx, methodAsk, func(id string, answer []byte) {
		mu.Lock()
		defer mu.Unlock()
		answers[id] = answer
	}, question)
	return answers
}
