package core_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestOtherCRMForm(t *testing.T) {
	for short, long := range map[string]string{
		"0015g00000AbCdE": "0015g00000AbCdEAAV", "001500000000001": "001500000000001AAA", "ABCDEFGHIJKLMNO": "ABCDEFGHIJKLMNO555", "az09A0000Z00000": "az09A0000Z00000QQA",
	} {
		require.Equal(t, long, core.OtherCRMForm(short))
		require.Equal(t, short, core.OtherCRMForm(long))
		require.True(t, core.SameCRMID(short, long) && core.SameCRMID(long, short) && core.SameCRMID(long, long))
	}
	for _, id := range []string{"", "ACC-1", "0015g00000AbCdEAAA", "0015g00000AbCdeAAV", "0015g00000AbCdEaav", "0015g-0000AbCdE", "0015g00000AbCdEAA", "ÄÄÄÄÄÄÄa"} {
		require.Empty(t, core.OtherCRMForm(id), id)
	}
	for _, c := range "/:@[`{" {
		require.Empty(t, core.OtherCRMForm("0015g00000AbCd"+string(c)), "%c", c)
	}
	require.False(t, core.SameCRMID("0015g00000AbCdE", "0015g00000abcde"))
	require.False(t, core.SameCRMID("", "ACC-1"))
	require.False(t, core.SameCRMID("ACC-1", ""))
	require.True(t, core.SameCRMID("ACC-1", "ACC-1"))
}
