package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/exec"
	"reflect"
	"syscall"
	"time"

	"example.com/host/before"
	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

func main() {
	if len(os.Args) == 1 {
		// Go catches all signals itself, so only their effect shows a handler.
		host := exec.Command(os.Args[0], "work")
		host.Stdout, host.Stderr = os.Stdout, os.Stderr
		if err := host.Run(); fmt.Sprint(err) != "signal: terminated" {
			log.Fatalf("SIGTERM did not end the host: %v", err)
		}
		return
	}
	id := work()
	unchanged("closing")
	fmt.Println("Unchanged after", id)
	check(syscall.Kill(os.Getpid(), syscall.SIGTERM))
	time.Sleep(10 * time.Second) // ends only if the signal is caught
}

func work() string {
	unchanged("the import")
	options, err := licenseclient.OptionsFromEnv()
	check(err)
	reply, err := http.Get(options.ServerURL + "/.well-known/jwks.json")
	check(err)
	defer reply.Body.Close()
	var keys map[string]any
	check(json.NewDecoder(reply.Body).Decode(&keys))

	options.VendorID, options.RootKey, options.Version = "vector-de", keys["root_key"].(string), "8.2.0"
	client, err := licenseclient.New(options)
	check(err)
	defer client.Close()
	ctx := context.Background()
	lease, err := client.Checkout(ctx, licenseclient.CheckoutRequest{ProductID: "davinci-configurator-se", User: "ann"})
	check(err)
	lease.KeepAlive(ctx)
	unchanged("a checkout")
	check(lease.Return(ctx))
	return lease.CurrentID()
}

func unchanged(step string) {
	for name, now := range before.State() {
		if was := before.Imports[name]; now != was {
			log.Fatalf("%s has changed the %s from\n%s to\n%s", step, name, was, now)
		}
	}
	if !reflect.ValueOf(http.DefaultServeMux).Elem().IsZero() {
		log.Fatalf("%s has added a handler, as expvar and pprof do", step)
	}
	flag.VisitAll(func(f *flag.Flag) { log.Fatalf("%s has added the flag %s", step, f.Name) })
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
