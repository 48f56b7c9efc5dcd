package fsm

import (
	"errors"
	"fmt"
	"os"
)

// ReadRecords calls visit with every record in a machine's folder, decrypted, in the order of
// their keys. It changes nothing. The folder must not be in use.
func ReadRecords(cfg StoreConfig, visit func(key, value []byte) error) error {
	cfg.fill()
	cfg.readOnly = true
	number, err := readMarker(cfg.FS, cfg.Dir)
	if err == nil && number == 0 {
		err = fmt.Errorf("data folder %s: no database: %w", cfg.Dir, os.ErrNotExist)
	}
	if err != nil {
		return err
	}
	s, err := open(cfg, number, false)
	if err != nil {
		return err
	}
	scan, err := s.Scan(nil, []byte{0xff})
	for err == nil && scan.Next() {
		err = visit(scan.Key(), scan.Value())
	}
	if scan != nil {
		err = errors.Join(err, scan.Close())
	}
	return errors.Join(err, s.closeDB())
}
