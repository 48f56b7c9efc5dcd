import { Fragment, type ReactNode } from 'react';

import { api, type Schemas } from '../../api/client';
import { useApi, useList } from '../../api/hooks';
import { formatClock, formatCount, formatDay } from '../../format';
import { Inbox, InboxAction, type InboxLine } from '../../parts/Inbox';
import { formatDuration, formatRoughly } from '../../parts/duration';
import { feeInWords } from '../../parts/enterprise-fee';
import { adminText } from '../../text/admin';
import { watchText as text } from '../../text/admin-watch';
import { todayText } from '../../text/today';
import { paths, useInvoiceSettings } from '../shared/invoices/data';
import { useIncidents, useOutbox } from './data';
import { groupName, troubles, type Cluster } from './health';
import { TenantLink } from './TenantLink';

type Incident = Schemas['Incident'];

const refreshMillis = 60_000;
const dayMillis = 24 * 3_600_000;

/** What is wrong now, then what went wrong in the last 24 hours, and whom it hurt. */
export function Today({ cluster, failed, children }: { cluster: Cluster | undefined; failed: unknown; children: ReactNode }) {
  const query = useIncidents();
  const outbox = useOutbox();
  const unpriced = useApi(['enterprise-fee'], (signal) => api.GET('/v1/billing/unpriced', { signal }), { refetchInterval: refreshMillis });
  const tokens = useList(['operator-tokens'], (page, signal) => api.GET('/v1/tokens', { signal, params: { query: page } }), { refetchInterval: refreshMillis });
  const invoicing = useInvoiceSettings();
  const incidents = query.data?.items ?? [];
  const undeliverable = outbox.data?.groups.reduce((sum, g) => sum + g.dead.mails, 0) ?? 0;
  const known = query.data?.known_since ?? undefined;
  const recent = known !== undefined && query.dataUpdatedAt - Date.parse(known) < dayMillis;
  const lines = cluster === undefined || query.isPending ? undefined : [
    ...present(cluster, incidents),
    ...(undeliverable === 0 ? [] : [{ id: 'mail', severity: 'warning', text: text.undeliverable(formatCount(undeliverable), undeliverable === 1), actions: <InboxAction to="/deliveries">{text.deliveries}</InboxAction> } as const]),
    ...incidents.flatMap((incident) => (incident.to === null ? [] : [ended(incident, incident.to)])),
    ...tokens.items.flatMap((token) => expiring(token, query.dataUpdatedAt)),
    ...aboutInvoices(invoicing.data),
    ...(unpriced.data?.items ?? []).map(withoutFee),
  ];
  return <Inbox lines={lines} error={failed} calm={recent ? text.calmSince(formatClock(known)) : text.calm}>{children}</Inbox>;
}

/** A token from 30 days before its end until 7 days after. A backup job or a monitor stops with it. */
function expiring({ name, expires_at: end, revoked_at: revoked }: Schemas['AdminToken'], now: number): InboxLine[] {
  if (end === null || revoked !== null) return [];
  const days = (Date.parse(end) - now) / dayMillis;
  if (days > 30 || days < -7) return [];
  return [{ id: `token ${name}`, severity: days > 7 ? 'info' : 'warning', text: text.tokenExpires(name, formatDay(end), days <= 0), detail: text.replaceToken }];
}

/** The platform's own invoicing. */
function aboutInvoices({ paused = false, held_drafts: held = 0 }: Partial<Schemas['InvoiceSettings']> = {}): InboxLine[] {
  const lines: InboxLine[] = [];
  if (paused) lines.push({ id: 'paused', severity: 'warning', text: todayText.invoicingPaused, actions: <InboxAction to={paths.settings}>{todayText.actions.resume}</InboxAction> });
  if (held > 0) lines.push({ id: 'held', severity: 'warning', text: todayText.draftsHeld(held), actions: <InboxAction to={paths.issued}>{todayText.actions.review}</InboxAction> });
  return lines;
}

function withoutFee({ tenant_id: id, company, enterprise_fee: fee }: Schemas['TenantFee']): InboxLine {
  const words = adminText.tenant;
  return { id: `fee ${id}`, severity: 'info', text: words.unpriced(company || id), detail: feeInWords(fee), actions: <InboxAction to={`/tenants/${id}`}>{words.setFee}</InboxAction> };
}

function present(cluster: Cluster, incidents: readonly Incident[]): InboxLine[] {
  const lasting = incidents.filter((incident) => incident.to === null);
  const lines = troubles(cluster, lasting).map((trouble): InboxLine => ({
    id: trouble.text,
    severity: trouble.severity === 'bad' ? 'urgent' : 'warning',
    text: <span role="alert">{trouble.text}</span>,
    since: trouble.incident?.from,
    detail: trouble.incident?.failed_requests ? <Hurt incident={trouble.incident} /> : undefined,
    actions: <Jump to={trouble.about}>{text[trouble.about]}</Jump>,
  }));
  const failing = lasting.find((incident) => incident.kind === 'failures');
  if (failing !== undefined) {
    lines.push({ id: 'failing', severity: 'urgent', text: text.failing, since: failing.from, detail: <Hurt incident={failing} />, actions: <InboxAction to="/refusals">{text.refusals}</InboxAction> });
  }
  return lines;
}

function ended(incident: Incident, to: string): InboxLine {
  const { kind, of, from } = incident;
  const seconds = Math.max(1, Math.round((Date.parse(to) - Date.parse(from)) / 1000));
  const names = kind === 'outage' || kind === 'elections' ? of.filter((id) => id !== '0' || of.length === 1).map((id) => groupName({ id: Number(id) })) : of;
  const words = kind === 'outage' && of.join() === '0' ? text.ended.directory : text.ended[kind];
  const [began, over] = [formatClock(from), formatClock(to)];
  return {
    id: `${kind} ${of.join()} ${from}`,
    severity: incident.failed_requests > 0 || kind === 'outage' ? 'warning' : 'info',
    text: words(names.join(', '), seconds < 120 ? formatDuration(seconds) : formatRoughly(seconds)),
    detail: <>{began === over ? began : text.between(began, over)}{incident.failed_requests > 0 && <> · <Hurt incident={incident} /></>}</>,
    actions: <Jump to="load">{text.timeLine}</Jump>,
  };
}

function Hurt({ incident: { failed_requests: failed, hurt_most: most, tenants_hurt: tenants } }: { incident: Incident }) {
  return (
    <>
      {text.failed(formatCount(failed), failed === 1)}
      {most.map((t, i) => <Fragment key={t.tenant_id}>{i === 0 ? ': ' : ', '}<TenantLink id={t.tenant_id} company={t.company} /> ({formatCount(t.failed_requests)})</Fragment>)}
      {tenants > most.length && ` ${text.others(formatCount(tenants - most.length))}`}
    </>
  );
}

/** Leads to a section of this page. */
function Jump({ to, children }: { to: 'nodes' | 'groups' | 'load'; children: ReactNode }) {
  return <InboxAction onClick={() => document.getElementById(to)?.focus()}>{children}</InboxAction>;
}
