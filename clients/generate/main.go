// Generate writes each client's list of error codes, from the API's specification. Every template in
// this folder starts with a comment that names its output, relative to this folder.
package main

//go:generate go run .

import (
	"bytes"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"

	"go.yaml.in/yaml/v3"
)

// code is an error code of the API, such as ip_not_allowed.
type code string

// Camel returns the code as the name of a type: IpNotAllowed.
func (c code) Camel() string {
	words := strings.Split(string(c), "_")
	for i, word := range words {
		words[i] = strings.ToUpper(word[:1]) + word[1:]
	}
	return strings.Join(words, "")
}

// Upper returns the code as the name of a constant: IP_NOT_ALLOWED.
func (c code) Upper() string { return strings.ToUpper(string(c)) }

var output = regexp.MustCompile(`^\{\{/\* (\S+) \*/ -\}\}`)

func main() {
	if err := generate(); err != nil {
		log.Fatal(err)
	}
}

func generate() error {
	text, err := os.ReadFile("../../api/openapi.yaml")
	if err != nil {
		return err
	}
	type list struct {
		Enum []code `yaml:"x-extensible-enum"`
	}
	var spec struct {
		Components struct {
			Schemas struct {
				Code    list `yaml:"Code"`
				Subcode list `yaml:"Subcode"`
			}
		}
	}
	if err := yaml.Unmarshal(text, &spec); err != nil {
		return err
	}
	codes := append(spec.Components.Schemas.Code.Enum, spec.Components.Schemas.Subcode.Enum...)
	if len(codes) == 0 {
		return errors.New("openapi.yaml has no schema Code with an x-extensible-enum")
	}
	templates, err := filepath.Glob("*.tmpl")
	if err != nil {
		return err
	}
	for _, name := range templates {
		if err := write(name, codes); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func write(name string, codes []code) error {
	text, err := os.ReadFile(name) //nolint:gosec // a template of this folder
	if err != nil {
		return err
	}
	to := output.FindSubmatch(text)
	if to == nil {
		return errors.New("does not start with {{/* OUTPUT */ -}}")
	}
	parsed, err := template.New(name).Parse(string(text))
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := parsed.Execute(&out, codes); err != nil {
		return err
	}
	if old, err := os.ReadFile(string(to[1])); err == nil && bytes.Equal(old, out.Bytes()) {
		return nil // a new time would make the client build again
	}
	return os.WriteFile(string(to[1]), out.Bytes(), 0o644) //nolint:gosec // source code
}
