import { formatCount } from '../format';

// What all charts look like.

export const widestBar = 26;
export const axis = { fill: 'var(--mantine-color-dimmed)', fontSize: 12 };

export const tooltip = {
  formatter: (value: unknown) => formatCount(Number(value)),
  contentStyle: { background: 'var(--portal-card)', border: '1px solid var(--mantine-color-default-border)', borderRadius: 8, fontSize: 13 },
  labelStyle: { color: 'var(--mantine-color-text)' },
  itemStyle: { color: 'var(--mantine-color-text)' },
};

export const legend = {
  iconType: 'square',
  iconSize: 10,
  formatter: (name: string) => <span style={{ color: 'var(--mantine-color-dimmed)', fontSize: 12, marginInline: '2px 8px' }}>{name}</span>,
} as const;
