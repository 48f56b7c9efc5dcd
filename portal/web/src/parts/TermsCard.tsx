import { List } from '@mantine/core';

import { seatsText as text } from '../text/seats';
import { Facts } from './Facts';
import { meteringSentences, seatSentences, type TermsOfUse } from './seat-terms';

/** A license's seat terms and metering, in the same words for its customer and its vendor. */
export function TermsCard({ terms }: { terms: TermsOfUse }) {
  return (
    <Facts title={text.title} facts={[]}>
      <List size="sm" spacing={6}>
        {[...seatSentences(terms), ...meteringSentences(terms)].map((sentence) => <List.Item key={sentence}>{sentence}</List.Item>)}
      </List>
    </Facts>
  );
}
