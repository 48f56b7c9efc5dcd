package secrets_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// TestGuessable checks that passwords of the usual making are found, and good ones are not.
func TestGuessable(t *testing.T) {
	names := []string{"Vector Informatik GmbH", "vector-de", "ann.miller@vector.com", "Ann Miller"}
	for _, common := range []string{
		"password1234", "Password1234!", "P@ssw0rd1234", "passwordpassword", "123456789012", "qwertyuiop12", "1q2w3e4r5t6y",
		"aaaaaaaaaaaa", "abcdefghijkl", "qazwsxedcrfv", "administrator", "Summer2026!", "Passwort1234", "letmein12345", strings.Repeat("ab", 128),
		"Vector-2026", "Informatik123", "annmiller1985", "ann.miller@vector.com1", "vectorvectorvector", "VectorInformatik1",
	} {
		require.True(t, secrets.Guessable(common, names...), common)
	}
	for _, good := range []string{
		"purple elephant guitar", "correct horse battery", "another good one", "a fresh password", "a password of Vector", "vector-admin-password", "kR8#vLq2!mZx", "x7fjq29dkw3m",
		"49 83 17 62 05", "мой дядя самых честных правил", strings.Repeat("x7fjq29dkw3m", 21),
	} {
		require.False(t, secrets.Guessable(good, names...), good)
	}
	require.True(t, secrets.Guessable("meierhuberäöüéñ", "Meierhuber"))
	require.False(t, secrets.Guessable("meierhuberäöüéñß", "Meierhuber"), "six characters of its own")
	require.True(t, secrets.Guessable("vector vector vector", names...))
	require.False(t, secrets.Guessable("vector vector vector vector", names...), "four words")
	require.True(t, secrets.Guessable("8296829682968296", "Halle 8296"))
	require.False(t, secrets.Guessable("meierhuber gmbh", names...))
	require.True(t, secrets.Guessable("meierhuber gmbh", "Meierhuber GmbH"))
	require.True(t, secrets.Guessable("Halle7319-xq", "Halle 7319"))
	require.True(t, secrets.Guessable("q@43105$7qxkzwv", "qaaeiosstq"), "with letters replaced")
	for _, password := range []string{"QXZKWV-jqxv", "qx zk wv-jqxv"} {
		require.True(t, secrets.Guessable(password, "Qx Zk Wv"), "a name of short words")
	}
	require.True(t, secrets.Guessable("qkzwvxjrtp-jqxv", "Qkzw", "Qkzwvxjrtp"), "the longest name first")
	require.True(t, secrets.Guessable("qkzwxjrvtpqx-jqxv", "Xjrvtpqx GmbH", "Qkzw AG"), "words of two names")
	require.True(t, secrets.Guessable("qkzwqkzwqkzw", "Qkzw"))
	require.False(t, secrets.Guessable("qkzqkzqkzqkz", "Qkz"), "too short a name to look for")
}
