package workstation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/spelling"
)

// hintTimeout bounds a request that only improves a message.
const hintTimeout = 2 * time.Second

// exitCodeOf tells a script whether another try may help, and when.
func exitCodeOf(err error) int {
	var refusal *licenseclient.Error
	var unfinished *licenseclient.UnfinishedError
	switch {
	case errors.As(err, &refusal):
		switch refusal.Code {
		case licenseclient.ErrLicenseUnavailable, licenseclient.ErrOverageMaxExceeded, licenseclient.ErrOverageDeclined, licenseclient.ErrOverageCapReached,
			licenseclient.ErrSeatLimitReached, licenseclient.ErrRateLimited:
			return cmdutil.ExitNoSeat
		default:
		}
		if refusal.Retryable || refusal.Code == "" || refusal.Status >= http.StatusInternalServerError {
			return cmdutil.ExitNoServer
		}
		return cmdutil.ExitForbidden
	case errors.As(err, &unfinished):
		return cmdutil.ExitNoServer
	}
	return cmdutil.ExitFailed
}

// explainCheckout explains a refused checkout, and gives it its exit code.
func explainCheckout(ctx context.Context, client *licenseclient.Client, request *licenseclient.CheckoutRequest, err error) error {
	if err = inFlags(err); errors.Is(err, licenseclient.ErrProductNotFound) {
		err = fmt.Errorf("%w%s", err, suggestProduct(ctx, client, refusedPart(*request, err).ProductID))
	}
	return cmdutil.CodedError{Err: explainFields(client, request, err), Code: exitCodeOf(err)}
}

// checkoutFlag maps JSON pointers to fields of a checkout to the flags that set them.
var checkoutFlag = map[string]string{
	"/product_id": "--product", "/vendor_id": "--vendor", "/user": "--user",
	"/count": "--count", "/version": "--app-version", "/ttl_seconds": "--ttl",
	"/project": "--project", "/fallbacks": "--fallback", "/borrow_seconds": "--for",
	"/with": "--product", "/with/product_id": "--product", "/with/count": "--product", "/with/version": "--app-version",
}

var listIndex = regexp.MustCompile(`/\d+`)

// flagWords puts flags where the server's texts name members of a request.
var flagWords = strings.NewReplacer(
	"only with allow_overage", "only without --no-overage", "allow_overage", "--no-overage", "wait_seconds", "--wait",
	"product_id", "--product", "vendor_id", "--vendor", "ttl_seconds", "--ttl", "borrow_seconds", "--for",
)

// inFlags returns a refusal that names flags in place of the request's members, and any other error as it is.
func inFlags(err error) error {
	original, ok := err.(*licenseclient.Error) //nolint:errorlint // the text of one that is wrapped is fixed
	if !ok {
		return err
	}
	refusal := *original
	refusal.Detail, refusal.Fields = flagWords.Replace(refusal.Detail), nil
	for _, field := range original.Fields {
		field.Pointer = cmp.Or(checkoutFlag[listIndex.ReplaceAllString(field.Pointer, "")], field.Pointer)
		field.Detail = flagWords.Replace(field.Detail)
		refusal.Fields = append(refusal.Fields, field)
	}
	return &refusal
}

// explainFields shortens a refusal that is about invalid flags.
func explainFields(client *licenseclient.Client, request *licenseclient.CheckoutRequest, err error) error {
	var refusal *licenseclient.Error
	if !errors.As(err, &refusal) || refusal.Code != licenseclient.ErrInvalidField || len(refusal.Fields) == 0 {
		return fmt.Errorf("checkout of %s: %w", productsText(request), explainServer(client, err))
	}
	var wrong []string
	for _, field := range refusal.Fields {
		flag := field.Pointer + field.Parameter + field.Header
		if flag == "--app-version" {
			flag += " " + request.Version
		}
		wrong = append(wrong, flag+": "+field.Detail)
	}
	return fmt.Errorf("checkout of %s: %s (%w)", productsText(request), strings.Join(wrong, "; "), refusal.Code)
}

// explainFull adds to a refusal for lack of seats what the user can do, and returns any other error as it is.
func (f *checkoutFlags) explainFull(err error) error {
	refusal, refused := errors.AsType[*licenseclient.Error](err)
	if !refused || exitCodeOf(err) != cmdutil.ExitNoSeat || refusal.Code == licenseclient.ErrRateLimited || f.wait > 0 && queueCannotHelp(err) {
		return err
	}
	advice := "To see who has seats: cloudlicenses status " + productFlags(&f.request)
	if f.wait == 0 && refusal.Cause != licenseclient.CauseNeverEnough {
		advice = "To wait in the queue, add --wait 30m. " + advice
	}
	if refusal.SeatsURL != "" {
		advice += "\nThe portal shows all holders: " + refusal.SeatsURL
	}
	return fmt.Errorf("%w\n%s", inFlags(refusal), advice)
}

// notInImportedIDs matches what `import` replaces in the name of a feature.
var notInImportedIDs = regexp.MustCompile(`[^a-z0-9._]`)

// suggestProduct returns a hint at the product whose ID differs from a name only in case and punctuation, as that of an
// imported feature does, or by a count; or else at those that contain the name or nearly equal it; "" if there is none.
// Of a tenant with many licenses it reads one page, and asks for two spellings.
func suggestProduct(ctx context.Context, client *licenseclient.Client, name string) string {
	ctx, cancel := context.WithTimeout(ctx, hintTimeout)
	defer cancel()
	letters := func(id string) string {
		return strings.Map(func(r rune) rune {
			if unicode.IsLetter(r) || unicode.IsDigit(r) {
				return unicode.ToLower(r)
			}
			return -1
		}, id)
	}
	const page, hint = 100, "; did you mean --product %s?"
	read, parts := 0, counted.FindStringSubmatch(name)
	var ids []string
	for l, err := range client.Licenses(ctx) {
		for _, id := range servedBy(&l) {
			if err == nil && id != name && letters(id) == letters(name) {
				return fmt.Sprintf(hint, id)
			} else if parts != nil && parts[1] == id {
				return fmt.Sprintf(hint, id+" --count "+parts[2])
			}
		}
		ids = append(ids, servedBy(&l)...)
		if read++; read == page {
			break
		}
	}
	imported := notInImportedIDs.ReplaceAllString(strings.ToLower(name), "-")
	for _, id := range slices.Compact([]string{imported, strings.ReplaceAll(imported, "_", "-")}) {
		if read < page || id == name {
			continue
		}
		for _, err := range client.LicensesOf(ctx, id) {
			if err == nil {
				return fmt.Sprintf(hint, id)
			}
		}
	}
	slices.Sort(ids)
	ids = slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == "" || id == name })
	nearest := spelling.Nearest(strings.ToLower(name), ids)
	ids = slices.DeleteFunc(ids, func(id string) bool {
		return id != nearest && (len(letters(name)) < 3 || !strings.Contains(letters(id), letters(name)))
	})
	if len(ids) == 0 {
		return ""
	}
	return fmt.Sprintf(hint, strings.Join(ids[:min(len(ids), 3)], " or "))
}
