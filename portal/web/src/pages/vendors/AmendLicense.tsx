import { Alert, Button, Checkbox, Group, Stack, Text, TextInput } from '@mantine/core';
import { IconUsers } from '@tabler/icons-react';
import { useState, type FormEvent } from 'react';

import { api, type Schemas } from '../../api/client';
import { useWrite } from '../../api/hooks';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { Fold } from '../../parts/Fold';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { changesText } from '../../text/changes';
import { text as shared } from '../../text/common';
import { vendorText as text } from '../../text/vendors';
import { asUnits } from '../../text/weights';
import { amendmentOf, changedIn, consequenceOf, edited, keepsRenewing, mergeInto } from './amend';
import { DatedQuote, useQuoteOf } from './ChangeSeats';
import { askLicense, asWritten, type License } from './data';
import { isTrial } from './inherited';
import { Scheduled } from './Scheduled';
import { isMeteringFixed, MeteringFields, SeatFields } from './seat-terms';
import { AnnulSuccessors, useSuccessors } from './successors';
import { areTerms, BillingFields, labelOf, PriceFields, SeatCountFields, shown, TermFields, termsOf, totalOf, type Terms } from './terms';
import { WeightFields } from './WeightFields';
import { sellsUnits } from './weights';
import { nameOf } from './license-name';

/** A license was changed by somebody else while its form was open. */
interface Meanwhile {
  before: Terms;
  now: Terms;
}

/** Changes quantities, dates, prices and seat terms of a license. */
export function AmendLicense({ license, onClose }: { license: License; onClose: () => void }) {
  const id = license.license_id;
  const [was, setWas] = useState(() => termsOf(asWritten(license)));
  const [typed, setForm] = useState(was);
  const [choseRenewal, setChoseRenewal] = useState(false);
  const [meanwhile, setMeanwhile] = useState<Meanwhile>();
  const [asked, setAsked] = useState<string>();
  const [day, setDay] = useState<string>();
  const [corrects, setCorrects] = useState(false);
  const form = choseRenewal ? typed : { ...typed, renew: keepsRenewing(typed, was, corrects) };
  const change = areTerms(form) ? amendmentOf(form, was, { day, corrects, scheduled: license.scheduled?.from }) : undefined;
  const set = (input: Partial<Terms>): void => {
    if (input.renew !== undefined) setChoseRenewal(true);
    setForm((old) => edited(old, was, input, isTrial(license)));
  };
  const successors = useSuccessors(useQuoteOf({ id, change }).data);
  const amend = useWrite(({ body }: { body: Schemas['LicenseChange']; annuls: string[] }) => api.PATCH('/api/v1/licenses/{id}', { params: { path: { id } }, body }), {
    stale: ['licenses', 'overview', 'overage', 'today'],
    done: text.license.amended(id),
    failed: 'self',
    onSuccess: (_, { annuls }) => void successors.annul(annuls).then(onClose),
  });
  const send = (): void => {
    setAsked(undefined);
    if (change !== undefined) amend.mutate({ body: change, annuls: successors.chosen });
  };
  // Who amends sees what is amended: not what it was when the form was opened.
  const look = useWrite(() => askLicense(id, undefined, 'linearizable'), {
    failed: 'self',
    onSuccess: (fresh) => {
      const now = termsOf(asWritten(fresh));
      if (changedIn(now, was).length > 0) {
        setMeanwhile({ before: was, now });
        setForm(mergeInto(form, was, now));
        setWas(now);
        return;
      }
      const what = totalOf(form) !== totalOf(was) ? consequenceOf(form, fresh.pool?.in_use ?? 0) : undefined;
      if (what === undefined) send();
      else setAsked(asUnits(what, sellsUnits(form)));
    },
  });
  const ready = change !== undefined && !successors.unsure;
  const error = amend.error ?? look.error;
  const wrong = (pointer: string): string | undefined => amend.error?.field(pointer);
  const refused = (pointers: RegExp): boolean => [...(amend.error?.fields.keys() ?? [])].some((pointer) => pointers.test(pointer));
  const fields = { value: form, onChange: set, wrong };
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (!ready) return;
    amend.reset();
    look.mutate(undefined);
  };
  return (
    <>
      <form onSubmit={submit}>
        <Stack gap="md">
          <Text size="sm" c="dimmed">{asUnits(text.license.amendText, sellsUnits(form))}</Text>
          <Scheduled license={license}>
            <Text size="sm">{changesText.form.joins}</Text>
            <Button size="xs" variant="default" mt="xs" onClick={() => setForm(termsOf(license))}>{changesText.form.withdraw}</Button>
          </Scheduled>
          {meanwhile !== undefined && <Changed meanwhile={meanwhile} form={form} onTake={() => setForm(was)} />}
          <SeatCountFields {...fields} />
          <PriceFields {...fields} amending />
          <TermFields {...fields} amending />
          <div>
            <Fold title={text.generate.folds.metering} filled={false} wrong={refused(/^entitlement\/metering/)}><MeteringFields {...fields} fixed={isMeteringFixed(license)} /></Fold>
            <Fold title={text.generate.folds.seats} filled={false} wrong={refused(/^entitlement\/seat_terms/)}><SeatFields {...fields} /></Fold>
            <WeightFields value={form} onChange={set} error={amend.error} />
            <Fold title={text.license.amendMore} filled={false} wrong={refused(/^(contract\/bill|product)/)}>
              <BillingFields {...fields} amending>
                <TextInput label={text.generate.version} value={form.version} error={wrong('product/version')} onChange={(e) => set({ version: e.currentTarget.value })} />
              </BillingFields>
            </Fold>
          </div>
          <DatedQuote id={id} change={change} day={corrects ? (day ?? '') : day} onDay={setDay} first={license.scheduled?.from} error={wrong('effective_date') ?? wrong('correct_from')}>
            <Checkbox label={changesText.form.corrects} description={changesText.form.correctsHint} checked={corrects} onChange={(e) => setCorrects(e.currentTarget.checked)} />
          </DatedQuote>
          <AnnulSuccessors of={successors} renews={form.renew} />
          {error !== null && <ProblemAlert error={error} />}
          <Group justify="flex-end" gap="xs">
            <Button variant="default" onClick={onClose}>{shared.actions.cancel}</Button>
            <Button type="submit" loading={look.isPending || amend.isPending || successors.busy} disabled={!ready}>{text.license.amend}</Button>
          </Group>
        </Stack>
      </form>
      <ConfirmByName opened={asked !== undefined} onClose={() => setAsked(undefined)} title={text.license.amendQuestion(nameOf(license))} action={text.license.amend} onConfirm={send}>
        {asked}
      </ConfirmByName>
    </>
  );
}

function Changed({ meanwhile: { before, now }, form, onTake }: { meanwhile: Meanwhile; form: Terms; onTake: () => void }) {
  const mine = changedIn(form, now);
  return (
    <Alert color="yellow" variant="outline" icon={<IconUsers />} role="alert" title={text.license.meanwhile} styles={{ root: { background: 'var(--portal-card)' }, title: { color: 'var(--portal-warn)' } }}>
      <Stack gap="xs" align="flex-start">
        {changedIn(now, before).map((name) => {
          const kept = mine.includes(name) ? ` ${text.license.yours(shown(name, form))}` : '';
          return <Text size="sm" key={name}>{text.license.changed(labelOf(name, now), shown(name, before), shown(name, now))}{kept}</Text>;
        })}
        <Text size="sm">{text.license.meanwhileText}</Text>
        {mine.length > 0 && <Button size="xs" variant="default" onClick={onTake}>{text.license.takeTheirs}</Button>}
      </Stack>
    </Alert>
  );
}
