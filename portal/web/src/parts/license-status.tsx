import { formatDay } from '../format';
import { text } from '../text/common';
import { today } from './period';
import { StatusBadge } from './StatusBadge';

/** Whether a license is delivered, but has not begun. The API has one status for before and after. */
export function isAhead(status: string, start: string | null): boolean {
  return status === 'provisioned' && (start ?? '') > today();
}

export function statusName(status: string, start: string | null): string {
  return isAhead(status, start) ? text.starts(formatDay(start ?? '')) : (text.status[status] ?? status);
}

export function LicenseBadge({ status, start }: { status: string; start: string | null }) {
  return <StatusBadge status={isAhead(status, start) ? 'ahead' : status} label={statusName(status, start)} />;
}
