package secrets

// wrappedContext precedes the use of a secret in its additional data.
const wrappedContext = "cloudlicenses secret 1:"

// WrapSecret encrypts a secret that the directory keeps, with a key derived from the one in
// --kek-file. It is bound to its use, so that it can't take the place of a secret for another one.
func (k *Keys) WrapSecret(use string, secret []byte) []byte {
	return k.used().wrapping.Seal(nil, nil, secret, []byte(wrappedContext+use))
}

// UnwrapSecret is the inverse of WrapSecret. It returns ErrKEK if decryption fails.
func (k *Keys) UnwrapSecret(use string, wrapped []byte) ([]byte, error) {
	return k.unwrap(wrapped, []byte(wrappedContext+use))
}
