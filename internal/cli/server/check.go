package server

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// checkServer gives the warnings and errors of a start, as far as it can without opening a port or writing a file.
func checkServer(cfg *serverConfig, stdout, stderr io.Writer) error {
	logger, _ := node.OpenLog(stderr, slog.LevelWarn)
	defer node.FlushLog(logger)
	now := time.Now()
	if _, err := cfg.read(now); err != nil {
		return err
	}
	if cfg.certificates != nil {
		cfg.certificates.warnOfHosts(logger)
		cfg.remarks = append(cfg.remarks, cfg.certificates.Warnings(now)...)
	}
	for _, remark := range cfg.remarks {
		logger.Warn(remark)
	}
	keks, err := readKEKs(cmp.Or(cfg.KEKFile, filepath.Join(cfg.DataDir, pki.KEKFile)))
	if err != nil && cfg.KEKFile != "" {
		return err
	} else if err != nil { // a start writes it anew
		keks = [][]byte{developmentKEK(cfg.JoinToken)}
	}
	if err := cmp.Or(secrets.CheckFolder(keks, cfg.DataDir), cluster.CheckFolder(cfg.DataDir, cfg.NodeID, cfg.Region)); err != nil {
		return err
	}
	_, err = fmt.Fprintf(stdout, "The configuration of %s is valid.\n", cfg.NodeID)
	return err
}
