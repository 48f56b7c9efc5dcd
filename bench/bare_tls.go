//go:build linux

package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// bareMessage is about the size of a heartbeat.
const bareMessage = 512

// ServeBareTLS sends back what it receives on addr, over TLS with the node's certificate in certDir, until ctx ends.
func ServeBareTLS(ctx context.Context, addr, certDir string) error {
	cert, err := tls.LoadX509KeyPair(filepath.Join(certDir, pki.NodeCertFile), filepath.Join(certDir, pki.NodeKeyFile))
	if err != nil {
		return err
	}
	ln, err := tls.Listen("tcp", addr, &tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS12})
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = ln.Close() })()
	for {
		conn, err := ln.Accept()
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		go func() {
			defer conn.Close()
			_, _ = io.CopyBuffer(conn, conn, make([]byte, bareMessage)) // until the client leaves
		}()
	}
}

// bareTLS measures that server with the certificate of a cluster's node, at the pace of the workstations. It returns
// the processor time of a connection with one message, in microseconds.
func (r *runner) bareTLS(ctx context.Context, s *subject) (float64, error) {
	y := &yardstick{binary: r.own, dir: r.dir}
	err := y.start(ctx, "tls-server", "--cert-dir", filepath.Join(s.rig.certDir(), s.rig.servers[0].id))
	for _, p := range y.processes {
		defer func() { _ = p.stop(syscall.SIGKILL) }() // it has no data
	}
	if err != nil {
		return 0, err
	}
	pid, n, begin := y.processes[0].PID(), r.cfg.Sizes.Connected, time.Now()
	conns := make([]net.Conn, n)
	defer func() {
		for _, conn := range conns {
			if conn != nil {
				_ = conn.Close()
			}
		}
	}()
	connect := func(keep bool) error {
		var clients errgroup.Group
		for i, begin := 0, time.Now(); i < n && pause(ctx, time.Until(begin.Add(r.cfg.Sizes.Beat*time.Duration(i)/time.Duration(n)))) == nil; i++ {
			clients.Go(func() (err error) {
				if conns[i], err = exchangeBare(y.addr, s.rig.tls); err != nil || keep {
					return err
				}
				return conns[i].Close()
			})
		}
		return errors.Join(clients.Wait(), ctx.Err())
	}
	cpu := load.CPUSeconds([]int{pid})
	closing := connect(false)
	handshake := (load.CPUSeconds([]int{pid}) - cpu) * 1e6 / float64(n)
	before, unknownBefore := procField(pid, "status", "VmRSS:")
	keeping := connect(true)
	after, unknownAfter := procField(pid, "status", "VmRSS:")
	if err := errors.Join(closing, unknownBefore, keeping, unknownAfter); err != nil {
		return 0, err
	}
	r.note("connections", "bare TLS server", plan{nodes: 1}, time.Since(begin), map[string]float64{
		"cpu_us_per_handshake": handshake, "memory_per_workstation_kib": (after - before) / float64(n),
	})
	return handshake, nil
}

// exchangeBare opens a connection, and sends one message there and back.
func exchangeBare(addr string, config *tls.Config) (net.Conn, error) {
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: readyWithin}, "tcp", addr, config)
	if err != nil {
		return nil, err
	}
	message := make([]byte, bareMessage)
	if _, err = conn.Write(message); err == nil {
		_, err = io.ReadFull(conn, message)
	}
	return conn, err
}
