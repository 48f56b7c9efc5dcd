package workstation

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// addCompletions lets a shell complete the values of flags, in these commands and those below them.
func addCompletions(commands []*cobra.Command) {
	words := func(all ...string) cobra.CompletionFunc {
		return cobra.FixedCompletions(all, cobra.ShellCompDirectiveNoFileComp)
	}
	for _, cmd := range commands {
		for flag, complete := range map[string]cobra.CompletionFunc{
			"product": completeProduct, "fallback": completeProduct,
			"output": words(string(cmdutil.OutputTable), string(cmdutil.OutputJSON)), "on-lost": words(lostWarn, lostStop),
		} {
			_ = cmd.RegisterFlagCompletionFunc(flag, complete) // not every command has each
		}
		addCompletions(cmd.Commands())
	}
}

// completeProduct offers what is borrowed and, unless the command is about a borrowed seat, what the server lists in time.
func completeProduct(cmd *cobra.Command, _ []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	var w workstation
	w.caFile, _ = cmd.Flags().GetString("ca-file")
	client, err := w.connect(io.Discard)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	defer client.Close()
	var products []string
	seats, _ := client.BorrowedSeats()
	for _, seat := range seats {
		products = append(products, seat.ProductID)
	}
	if cmd.Parent().Name() != "borrow" {
		ctx, cancel := context.WithTimeout(cmd.Context(), hintTimeout)
		defer cancel()
		for license, err := range client.Licenses(ctx) {
			if err == nil {
				products = append(products, servedBy(&license)...)
			}
		}
	}
	products = slices.DeleteFunc(products, func(id string) bool { return !strings.HasPrefix(id, typed) })
	slices.Sort(products)
	return slices.Compact(products), cobra.ShellCompDirectiveNoFileComp
}
