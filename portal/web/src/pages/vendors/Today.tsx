import type { ReactNode } from 'react';

import { may, useSession, type Session } from '../../api/session';
import { formatMonth } from '../../format';
import { InboxAction as Action } from '../../parts/Inbox';
import { changesText } from '../../text/changes';
import { todayText as text } from '../../text/today';
import { firstDayOf, periodOf } from '../shared/invoices/covered';
import { useDrafts } from '../shared/invoices/data';
import { TodayInbox, type TodayItem, type Wording } from '../shared/Today';

const everyMillis = 60_000;

/** What needs a vendor's people, above `children`. These show with it, and once they are no longer `waiting`. */
export function Today({ waiting, children }: { waiting?: boolean; children: ReactNode }) {
  const session = useSession().data;
  return <TodayInbox word={(item) => word(item, session)} everyMillis={everyMillis} waiting={waiting}>{children}</TodayInbox>;
}

/** The item has only the month of the run, but fees in advance are for later days. */
function OldestHeld() {
  const oldest = useDrafts({ held_for: 'details' }).data?.items.toSorted((a, b) => firstDayOf(a).localeCompare(firstDayOf(b)))[0];
  return oldest === undefined ? '\u00a0' : text.oldest(periodOf(oldest));
}

function word(item: TodayItem, session: Session | null | undefined): ReturnType<Wording> {
  const { customer_name: customer, product_name: product, count } = item;
  const manages = may(session, 'manage_licenses');
  const id = encodeURIComponent(item.license_id);
  const view = count > 1
    ? <Action to={`/licenses?crm_account_id=${encodeURIComponent(item.crm_account_id)}`}>{text.actions.licenses}</Action>
    : <Action to={`/licenses/${id}`}>{text.actions.license}</Action>;
  switch (item.kind) {
    case 'license_unusable':
      return { text: `${customer}: ${text.unusable(item)}`, detail: text.vendorCan[item.cause], actions: view };
    case 'seats_requested':
      return {
        text: text.seatsRequested(customer, product, item.wanted, item.seats, item.units),
        detail: item.days > 0 ? text.lost(item.people, item.days) : undefined,
        actions: manages ? <Action to={`/requests?license=${id}`}>{text.actions.answer}</Action> : view,
      };
    case 'demand_lost':
      return {
        text: text.customerNeeds(customer, product, item.seats, item.units),
        detail: text.lost(item.people, item.days),
        actions: <>{view}<Action to={`/customers/${encodeURIComponent(item.crm_account_id)}`}>{text.actions.customer}</Action></>,
      };
    case 'contract_ends':
      return {
        text: text.contractEnds(customer, product, count, item.days),
        actions: <>{manages && count === 1 && <Action to={`/licenses/new?renew=${id}`}>{text.actions.renew}</Action>}{view}</>,
      };
    case 'change_scheduled':
      return { text: changesText.today.scheduled(customer, product, count, item, item.date), actions: view };
    case 'offer_waits':
      return { text: changesText.today.offered(customer, product, count), detail: changesText.today.begins(count, item.date), actions: view };
    case 'refused':
      return { text: changesText.today[item.what === 'ended' ? 'ended' : 'refused'](customer, product, count), detail: changesText.vendor.refusedItem[item.what], actions: view };
    case 'contract_renews':
      return { text: text.contractRenews(customer, product, count, item.days), actions: view };
    case 'not_signed_up':
      return { text: text.notSignedUp(customer, count), actions: manages ? <Action to="/customers/waiting">{text.actions.invite}</Action> : view };
    case 'expires':
    case 'expired':
      return { text: text.expiry(item.what, item.name, count - 1, item.date, item.kind === 'expired'), actions: <Action to="/keys">{text.actions.replace}</Action> };
    case 'restored':
      return { text: text.restored(item.as_of, item.since ?? item.as_of), detail: text.restoredVendor, actions: <Action to="/audit">{text.actions.review}</Action> };
    case 'not_accepted':
      return { text: text.notAccepted(customer, count), actions: view };
    case 'drafts_open':
      return { text: text.draftsOpen(item.date), actions: <Action to="/billing/invoices">{text.actions.review}</Action> };
    case 'invoices_failed':
      return { text: text.invoicesFailed(count), actions: <Action to="/billing/invoices">{text.actions.invoices}</Action> };
    case 'invoicing_paused':
      return { text: text.invoicingPaused, actions: <Action to="/billing/settings">{text.actions.resume}</Action> };
    case 'invoicing_setup':
      return { text: text.invoicingSetup, actions: <Action to="/billing/settings">{text.actions.details}</Action> };
    case 'drafts_held':
      return { text: text.draftsHeld(count), detail: <OldestHeld />, actions: <Action to="/billing/invoices">{text.actions.review}</Action> };
    case 'earlier_months':
      return { text: text.earlierMonths(count), detail: text.oldest(formatMonth(item.date)), actions: <Action to="/billing/invoices">{text.actions.review}</Action> };
    case 'credits_held':
      return { text: text.creditsHeld(count), actions: <Action to="/billing/invoices">{text.actions.review}</Action> };
    case 'invoices_overdue':
      return { text: text.invoicesOverdue(count, item.amount, item.currency), actions: <Action to="/billing/invoices?payment_state=overdue">{text.actions.invoices}</Action> };
    case 'invoices_void':
      return { text: text.invoicesVoid(count), detail: text.oldest(formatMonth(item.date)), actions: <Action to={`/billing/invoices?period=${item.date.slice(0, 7)}`}>{text.actions.invoices}</Action> };
    default:
      return undefined;
  }
}
