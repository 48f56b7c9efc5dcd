package server

import (
	"errors"
	"net/mail"
	"net/url"

	"github.com/spf13/pflag"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/portal"
)

func addLegalFlags(fs *pflag.FlagSet, links *portal.Legal) {
	const where = ", linked on the landing, sign-up and login pages (default: no link)"
	fs.StringVar(&links.Contact, "contact-url", "", "URL or mailto: address at which people reach you"+where)
	fs.StringVar(&links.Terms, "terms-url", "", "URL of your terms of service"+where)
	fs.StringVar(&links.Privacy, "privacy-url", "", "URL of your privacy notice"+where)
	fs.StringVar(&links.Imprint, "imprint-url", "", "URL of your imprint"+where)
}

func checkLegal(links portal.Legal) error {
	contact := checkLink("--contact-url", links.Contact, "https://example.com/contact or mailto:support@example.com")
	if u, err := url.Parse(links.Contact); err == nil && u.Scheme == "mailto" {
		if _, err := mail.ParseAddress(u.Opaque); err == nil {
			contact = nil
		}
	}
	return errors.Join(contact,
		checkLink("--terms-url", links.Terms, "https://example.com/terms"),
		checkLink("--privacy-url", links.Privacy, "https://example.com/privacy"),
		checkLink("--imprint-url", links.Imprint, "https://example.com/imprint"))
}

func checkLink(flag, link, example string) error {
	u, err := url.Parse(link)
	if link == "" || err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() != "" && u.User == nil {
		return nil
	}
	return cmdutil.Usagef("%s %q: want a URL such as %s", flag, link, example)
}
