package licenseclient

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
)

// configFile is the config_file that comes with a new API key. Other members are for other programs.
type configFile struct {
	URL    string `json:"url"`
	APIKey string `json:"api_key"`
}

func readConfigFile(path string) (configFile, error) {
	var file struct {
		Server configFile `json:"license_server"`
	}
	text, err := readTextFile(path)
	if err != nil {
		return file.Server, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	const want = `want {"license_server": {"url": "https://<tenant>.<domain>", "api_key": "clsk_…"}}`
	if err := json.Unmarshal(text, &file); err != nil {
		return file.Server, fmt.Errorf("%w: %s: %w: %s", ErrConfig, path, err, want)
	}
	found := configFile{strings.TrimSpace(file.Server.URL), strings.TrimSpace(file.Server.APIKey)}
	if found.URL == "" || found.APIKey == "" {
		return found, fmt.Errorf("%w: %s lacks the url or the api_key: %s", ErrConfig, path, want)
	}
	return found, nil
}

// findConfigFile returns the file that EnvConfigFile names, else the user's, else the machine's; "" if there is none.
func findConfigFile() string {
	if path := os.Getenv(EnvConfigFile); path != "" {
		return path
	}
	user, _ := os.UserConfigDir() // a service may have none
	machine := "/etc"
	if runtime.GOOS == "windows" {
		machine = os.Getenv("ProgramData")
	}
	for _, dir := range []string{user, machine} {
		path := filepath.Join(dir, "cloudlicenses", "license.json")
		if _, err := os.Stat(path); dir != "" && (err == nil || errors.Is(err, fs.ErrPermission) && dir == machine) {
			return path
		}
	}
	return ""
}

// refuseQuotes fails if a variable has kept its quotes, as in Docker's env files and after cmd's set.
func refuseQuotes(variables ...string) error {
	for _, name := range variables {
		if v := os.Getenv(name); len(v) > 1 && (v[0] == '"' || v[0] == '\'') && v[len(v)-1] == v[0] {
			return fmt.Errorf("%w: %s has quotes around it: remove them", ErrConfig, name)
		}
	}
	return nil
}

// OptionsFromEnv returns the options of FromEnv, for a caller that wants to set more. What EnvServerURL and
// EnvAPIKey leave open comes from the file that EnvConfigFile names, or else from cloudlicenses/license.json in the
// user's configuration folder, in /etc or in %ProgramData%. Errors wrap ErrConfig.
func OptionsFromEnv() (Options, error) {
	o := Options{
		ServerURL: os.Getenv(EnvServerURL), APIKey: os.Getenv(EnvAPIKey),
		ClientCert: os.Getenv(EnvClientCert), ClientKey: os.Getenv(EnvClientKey),
	}
	if err := refuseQuotes(EnvServerURL, EnvAPIKey, EnvClientCert, EnvClientKey); err != nil {
		return o, err
	}
	if o.ServerURL != "" && o.APIKey != "" {
		return o, nil
	}
	if err := refuseQuotes(EnvConfigFile); err != nil {
		return o, err
	}
	const wantURL, wantKey = "the tenant's URL, such as https://mercedes.cloudlicenses.com", "an API key of the tenant, clsk_…"
	const or = "; or set " + EnvConfigFile + " to a file that has both"
	path := findConfigFile()
	switch {
	case path != "":
	case o.ServerURL == "" && o.APIKey == "":
		return o, fmt.Errorf("%w: %s and %s are not set: want %s, and %s%s", ErrConfig, EnvServerURL, EnvAPIKey, wantURL, wantKey, or)
	case o.ServerURL == "":
		return o, fmt.Errorf("%w: %s is not set: want %s%s", ErrConfig, EnvServerURL, wantURL, or)
	default:
		return o, fmt.Errorf("%w: %s is not set: want %s%s", ErrConfig, EnvAPIKey, wantKey, or)
	}
	file, err := readConfigFile(path)
	if o.APIKey == "" {
		o.APIKey, o.ConfigFile = file.APIKey, path
	}
	o.ServerURL = cmp.Or(o.ServerURL, file.URL)
	return o, err
}

// apiKey is a client's key. It changes only once the server has refused it: the file may have another key than a
// rotated one, and that can't extend the leases of this one.
type apiKey struct {
	path string // empty: the key never changes
	url  string // in the file at first; a key for another server is not sent to this one
	text atomic.Pointer[string]
}

// newAPIKey reads Options.ConfigFile, and fills in what the options leave open.
func newAPIKey(o *Options) (*apiKey, error) {
	if path, err := filepath.Abs(o.ConfigFile); o.ConfigFile != "" && err == nil {
		o.ConfigFile = path // the program may change its working directory
	}
	k := &apiKey{path: o.ConfigFile}
	if k.path != "" {
		file, err := readConfigFile(k.path)
		if err != nil {
			return nil, err
		}
		k.url, o.ServerURL, o.APIKey = file.URL, cmp.Or(o.ServerURL, file.URL), cmp.Or(o.APIKey, file.APIKey)
	}
	k.text.Store(new(o.APIKey))
	return k, nil
}

func (k *apiKey) current() *string { return k.text.Load() }

// replaced reports whether err refuses the key that was used, and there is another one by now.
func (k *apiKey) replaced(used *string, err error) bool {
	if k.path == "" || !errors.Is(err, ErrKeyExpired) && !errors.Is(err, ErrKeyRevoked) && !errors.Is(err, ErrUnauthenticated) {
		return false
	}
	// A file that is being written is read again at the next refusal.
	if file, err := readConfigFile(k.path); err == nil && file.URL == k.url && file.APIKey != *used {
		k.text.CompareAndSwap(used, &file.APIKey)
	}
	return k.current() != used
}
