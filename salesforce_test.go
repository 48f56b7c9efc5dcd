package cloudlicenses_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

func TestOtherCRMForm(t *testing.T) {
	for short, long := range map[string]string{
		"0015g00000AbCdE": "0015g00000AbCdEAAV", "001500000000001": "001500000000001AAA", "ABCDEFGHIJKLMNO": "ABCDEFGHIJKLMNO555", "az09A0000Z00000": "az09A0000Z00000QQA",
	} {
		require.Equal(t, long, cl.OtherCRMForm(short))
		require.Equal(t, short, cl.OtherCRMForm(long))
		require.True(t, cl.SameCRMID(short, long) && cl.SameCRMID(long, short) && cl.SameCRMID(long, long))
	}
	for _, id := range []string{"", "ACC-1", "0015g00000AbCdEAAA", "0015g00000AbCdeAAV", "0015g00000AbCdEaav", "0015g-0000AbCdE", "0015g00000AbCdEAA", "ÄÄÄÄÄÄÄa"} {
		require.Empty(t, cl.OtherCRMForm(id), id)
	}
	for _, c := range "/:@[`{" {
		require.Empty(t, cl.OtherCRMForm("0015g00000AbCd"+string(c)), "%c", c)
	}
	require.False(t, cl.SameCRMID("0015g00000AbCdE", "0015g00000abcde"))
	require.False(t, cl.SameCRMID("", "ACC-1"))
	require.False(t, cl.SameCRMID("ACC-1", ""))
	require.True(t, cl.SameCRMID("ACC-1", "ACC-1"))
}
