import { useState, type ReactNode } from 'react';

import { may, useSession, type Permission } from '../../api/session';
import { InboxAction as Action } from '../../parts/Inbox';
import { noSignUps } from '../../server';
import { changesText } from '../../text/changes';
import { todayText as text } from '../../text/today';
import { refusalsText } from '../../text/today-refusals';
import { TodayInbox, type TodayItem, type Wording } from '../shared/Today';
import { VendorOffer } from './AskingVendors';
import { RaiseLimit } from './LimitedKeys';
import { licensePath } from './license-columns';
import { useChangeRules } from './settings/caps';

// Refusals by a rate limit are no events.
const everyMillis = 10_000;

type May = (permission: Permission) => boolean;

/** What needs a customer's people, above `children`. These show with it, and once they are no longer `waiting`. */
export function Today({ waiting, children }: { waiting: boolean; children: ReactNode }) {
  const session = useSession().data;
  const allowed: May = (permission) => may(session, permission);
  const [opened, open] = useState<TodayItem>();
  const close = (): void => open(undefined);
  return (
    <>
      <TodayInbox word={(item) => aboutSeats(item, allowed) ?? aboutTrouble(item, allowed) ?? aboutAccount(item, allowed, () => open(item))} everyMillis={everyMillis} waiting={waiting}>{children}</TodayInbox>
      {opened?.kind === 'key_limited' && <RaiseLimit limited={{ ...opened, policy: opened.policy ?? 'key-minute' }} onClose={close} />}
      {opened?.kind === 'vendor_waits' && <VendorOffer id={opened.vendor_id} title={opened.vendor_name} onClose={close} />}
    </>
  );
}

function aboutSeats(item: TodayItem, allowed: May): ReturnType<Wording> {
  const product = item.product_name;
  const path = licensePath(item.license_id);
  const holders = <Action to={path}>{text.actions.holders}</Action>;
  const release = allowed('release_lease') ? <Action to={path}>{text.actions.release}</Action> : holders;
  const view = <Action to={path}>{text.actions.license}</Action>;
  const ask = allowed('manage_settings') && item.wanted === 0 && <Action to={`${path}?ask=`}>{text.actions.askVendor}</Action>;
  const asked = item.wanted > 0 ? text.asked(item.wanted, item.units) : undefined;
  switch (item.kind) {
    case 'seats_short': // its `since` is only the start of an hour, like that of overage_denied
      return { since: undefined, text: text.seatsShort(product, item.full, item.people, item.waiting), detail: asked, actions: <>{item.full ? release : view}{ask}</> };
    case 'seats_full':
      return { text: text.seatsFull(product, item.seats, item.units), actions: holders };
    case 'demand_lost':
      return { text: text.youNeed(product, item.seats, item.units), detail: <>{text.lost(item.people, item.days)} {asked}</>, actions: <>{ask}{view}</> };
    case 'seats_granted':
      return { text: text.seatsGranted(item.vendor_name, product, item.seats, item.units), actions: view };
    case 'seats_declined':
      return { text: text.seatsDeclined(item.vendor_name, product, item.wanted, item.units), actions: view };
    case 'overage_denied':
      return {
        since: undefined,
        text: text.overageDenied(product, item.count),
        actions: <>{allowed('manage_settings') && <Action to="/overage-rules">{text.actions.allowOverage}</Action>}{release}</>,
      };
    case 'seats_wanted':
      return { text: text.seatsWanted(item.count), actions: <Action to="/alerts?status=open&rule=seat_wanted">{text.actions.review}</Action> };
    default:
      return undefined;
  }
}

/** Where the cause or code of a refusal is fixed, and who may go there. The others lead to the license, or to the audit log. */
const cures: [reasons: RegExp, path: string, action: keyof typeof text.actions, needs: Permission][] = [
  [/^(key_|missing_scope|hostname_|ip_|client_cert|unauthenticated|wrong_tenant|rate_limited)/, '/keys', 'keys', 'view_keys'],
  [/^fingerprint_/, '/fingerprints', 'review', 'view_keys'],
  [/^overage_(cap_reached|declined)/, '/overage-rules', 'overageRules', 'manage_settings'],
  [/^seat_\w+ person_left/, '/users', 'review', 'manage_users'],
  [/^seat_\w+ (?!not_named)/, '/seat-rules', 'seatRules', 'manage_settings'],
  [/ seats_reserved$/, '/seat-rules', 'seatRules', 'manage_settings'],
  [/^product_not_found/, '/products', 'licenses', 'view_licenses'],
];

/** What keeps people from working, or soon will. */
function aboutTrouble(item: TodayItem, allowed: May): ReturnType<Wording> {
  switch (item.kind) {
    case 'checkouts_refused': {
      const code = item.subcode ?? item.code ?? '';
      const [, path, action, needs] = cures.find(([reasons]) => reasons.test(`${code} ${item.cause}`))
        ?? (item.license_id === '' ? [undefined, '/audit', 'audit', 'view_audit'] as const : [undefined, licensePath(item.license_id), 'license', 'view_licenses'] as const);
      return {
        text: text.refused(item.count, item.product_name, item.app_name),
        detail: `${refusalsText[item.cause] ?? refusalsText[code] ?? ''} (${code})`,
        actions: allowed(needs) && <Action to={path}>{text.actions[action]}</Action>,
      };
    }
    case 'license_unusable':
      return {
        text: text.unusable(item),
        detail: `${item.date ? `${text.graceEnds(item.date)} ` : ''}${text.askAbout(item.cause, item.vendor_name)}`,
        actions: item.cause === 'plan'
          ? !noSignUps && allowed('manage_settings') && <Action to="/settings">{text.actions.upgrade}</Action>
          : ['suspended', 'revoked', 'expired'].includes(item.cause) && <Action to={item.count > 1 ? '/products' : licensePath(item.license_id)}>{text.actions[item.count > 1 ? 'licenses' : 'license']}</Action>,
      };
    case 'expires':
    case 'expired':
      return {
        text: text.expiry(item.what, item.name, item.count - 1, item.date, item.kind === 'expired'),
        actions: item.what === 'allotment'
          ? <Action to="/docs/administrators/serve-an-air-gapped-site#refill-the-site">{text.actions.refill}</Action>
          : item.what === 'service_account' ? <Action to="/users?tab=services">{text.actions.extend}</Action> : <Action to="/keys">{text.actions.replace}</Action>,
      };
    default:
      return undefined;
  }
}

type Rule = keyof typeof text.offers;

/** Offers a rule that would have saved money. */
function offer(rule: Rule, says: string, allowed: May): ReturnType<Wording> {
  return {
    text: says,
    detail: text.offers[rule],
    actions: <>{allowed('manage_settings') && <TurnOn rule={rule} />}<Action to="/costs">{text.actions.costs}</Action></>,
  };
}

function TurnOn({ rule }: { rule: Rule }) {
  const change = useChangeRules({ done: text.ruleOn });
  return <Action busy={change.isPending} onClick={() => change.mutate({ [rule]: true })}>{text.actions[rule]}</Action>;
}

function aboutAccount(item: TodayItem, allowed: May, open: () => void): ReturnType<Wording> {
  const { product_name: product, vendor_name: vendor, count } = item;
  const view = count > 1
    ? <Action to={`/products?vendor=${encodeURIComponent(item.vendor_id)}`}>{text.actions.licenses}</Action>
    : <Action to={`${licensePath(item.license_id)}${item.kind === 'refusable' ? '#changes' : ''}`}>{text.actions.license}</Action>;
  switch (item.kind) {
    case 'key_limited':
      return item.policy === 'tenant-minute'
        ? { text: text.companyLimited(item.app_name, count, item.severity === 'urgent'), actions: <Action to="/keys">{text.actions.keys}</Action> }
        : { text: text.keyLimited(item.app_name, count, item.severity === 'urgent'), actions: <Action onClick={open}>{text.actions.raiseLimit}</Action> };
    case 'limit_near': {
      const size: string = item.size ?? '';
      const list = { users: '/users', keys: '/keys', group_entries: '/seat-rules?tab=groups' }[size] ?? licensePath(item.license_id);
      return { text: text.limitNear(size, item.group_name ?? product, { ...item, currency: undefined }), detail: text.limitNearDetail, actions: <Action to={list}>{text.actions.review}</Action> };
    }
    case 'cap_near':
      return {
        text: text.capNear(product || item.app_name, { ...item, currency: item.currency }),
        actions: <>{allowed('manage_settings') && <Action to="/overage-rules">{text.actions.changeCap}</Action>}<Action to="/costs">{text.actions.costs}</Action></>,
      };
    case 'budget_near':
      return { text: text.budgetNear(item.budget_name, { ...item, currency: item.currency }), actions: <Action to="/costs?tab=budgets">{text.actions.budgets}</Action> };
    case 'overage_while_waiting':
      return offer('deny_waiting', text.paidWaiting(item.amount, item.currency), allowed);
    case 'overage_while_kept':
      return offer('deny_while_kept', text.paidKept(item.amount, item.currency), allowed);
    case 'contract_ends':
      return { text: text.licenseEnds(vendor, product, count, item.days, item.cause === 'smaller'), actions: view };
    case 'price_raised':
      return { text: changesText.today.scheduled(vendor, product, count, item, item.date), actions: view };
    case 'contract_renews':
      return { text: text.contractRenews(vendor, product, count, item.days), detail: changesText.today.refuseRenewal(item.date), actions: view };
    case 'taken_over':
      return { text: changesText.today.takenOver(product, item.name, item.date), detail: changesText.today.check, actions: view };
    case 'offer_waits':
      return { text: changesText.today.offers(vendor, product, count), detail: changesText.today.begins(count, item.date), actions: <Action to="/products">{text.actions.review}</Action> };
    case 'refusable':
      return { text: changesText.today.refusable(vendor, product, count, item), detail: changesText.today.refusableUntil(item.date), actions: view };
    case 'vendor_waits':
      return { text: text.vendorWaits(`${vendor} (${item.vendor_domain ?? item.vendor_id})`), actions: <Action onClick={open}>{text.actions.review}</Action> };
    case 'restored':
      return { text: text.restored(item.as_of, item.since ?? item.as_of), detail: text.restoredTenant, actions: <Action to="/keys">{text.actions.keys}</Action> };
    case 'leavers':
      return { text: text.leavers(item.people), actions: <Action to="/users?tab=leavers">{text.actions.review}</Action> };
    case 'groups_unstated':
      return { text: text.groupsUnstated(item.people), detail: text.groupsUnstatedDetail, actions: <Action to="/users">{text.actions.review}</Action> };
    case 'groups_undecided':
      return { text: text.groupsUndecided, actions: <Action to="/settings?tab=sso">{text.actions.review}</Action> };
    case 'owner_kept':
      return { text: text.ownerKept, detail: text.ownerKeptDetail, actions: <Action to="/users">{text.actions.review}</Action> };
    case 'details_wanted':
      return { text: text.detailsWanted, actions: <Action to="/billing-details">{text.actions.details}</Action> };
    case 'alerts_lost':
      return { text: text.alertsLost(item.service ?? ''), detail: item.reason, actions: <Action to="/webhooks">{text.actions.review}</Action> };
    case 'alerts_open':
      return { text: text.alertsOpen(count), actions: <Action to="/alerts?status=open">{text.actions.review}</Action> };
    default:
      return undefined;
  }
}
