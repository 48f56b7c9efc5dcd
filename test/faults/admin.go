package main

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// operator speaks to the admin addresses.
type operator struct {
	client *http.Client
	token  string
}

// operatorTimeout bounds one admin call.
const operatorTimeout = 5 * time.Second

// at returns a client for a node's admin address, which reads from that node's replicas.
func (o *operator) at(base string) mgmt.Client { return o.within(base, operatorTimeout) }

// within is at with another bound for each call.
func (o *operator) within(base string, timeout time.Duration) mgmt.Client {
	client := *o.client
	client.Timeout = timeout
	return mgmt.Client{URL: base, Token: o.token, HTTP: &client, Intercept: mgmt.Verbose}
}

// linearizable is at for reads from the leader.
func (o *operator) linearizable(base string) mgmt.Client {
	c := o.at(base)
	c.Consistency = mgmt.Linearizable
	return c
}

// ready fails unless a node is ready.
func (o *operator) ready(ctx context.Context, base string) error {
	_, err := o.at(base).Fetch(ctx, "/readyz")
	return err
}

// member finds a node by id; its state is empty where it is not known.
func member(view mgmt.Cluster, id string) mgmt.Node {
	for _, m := range view.Nodes {
		if m.ID == id {
			return m
		}
	}
	return mgmt.Node{}
}

func groupID(g mgmt.Group) string { return strconv.FormatInt(g.ID, 10) }

// votersOf counts the replicas that answer and may vote.
func votersOf(g mgmt.Group) (n int) {
	for _, r := range g.Replicas {
		if r.Role == "leader" || r.Role == "follower" {
			n++
		}
	}
	return n
}
