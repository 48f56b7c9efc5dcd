import { locale } from '../../language';

const figures = new Intl.NumberFormat(locale, { maximumSignificantDigits: 3 });

/** A rate or a measurement, to three digits. */
export function formatFigure(n: number): string {
  return figures.format(n);
}

export function formatMillis(millis: number): string {
  return `${formatFigure(millis)} ms`;
}

export function formatBytes(bytes: number): string {
  return bytes >= 1e9 ? `${formatFigure(bytes / 1e9)} GB` : `${formatFigure(bytes / 1e6)} MB`;
}
