package billing

import "strconv"

// AppendWebhook appends the body that is sent to a vendor's billing system: JSON without
// whitespace. source is the platform's domain. For a customer without a CRM account,
// crm_account_id is null and followed by a tenant_id. A credit note has the same format
// with negative amounts; it also names the invoice that it cancels, and the reason if one
// was given. Error: core.ErrCurrency.
func (v *Invoice) AppendWebhook(b []byte, source string) ([]byte, error) {
	b = append(b, '{')
	b = appendTextField(b, "source", source)
	if v.Voids != "" {
		b = appendTextField(b, "voids", v.Voids)
		if v.VoidReason != "" {
			b = appendTextField(b, "void_reason", v.VoidReason)
		}
	}
	b = appendTextField(b, "period", v.Period.String())
	count, err := v.Currency.Decimals()
	if err != nil {
		return nil, err
	}
	b = appendOptional(appendName(b, "crm_account_id"), v.CRMAccount)
	if v.CRMAccount == "" {
		b = appendTextField(b, "tenant_id", v.Tenant)
	}
	b = append(appendName(b, "line_items"), '[')
	for i, line := range v.Lines {
		b = append(appendNext(b, i), '{')
		b = appendTextField(b, "description", line.Description)
		b = appendMoneyField(b, "amount", line.Amount, count)
		if line.PerUnit {
			b = appendMoneyField(b, "unit_price", line.UnitPrice, count)
		}
		b = strconv.AppendInt(appendName(b, "quantity"), line.Quantity, 10)
		b = append(b, '}')
	}
	b = append(b, ']')
	b = appendMoneyField(b, "total", v.Total, count)
	b = appendTextField(b, "currency", v.Currency)
	return append(b, '}'), nil
}
