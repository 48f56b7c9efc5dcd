import { Anchor, Button, Modal, Stack } from '@mantine/core';
import { useQueryClient } from '@tanstack/react-query';
import { useState } from 'react';
import { Link, Navigate, useNavigate, useParams } from 'react-router';

import { api } from '../../../api/client';
import { useApi, useWrite } from '../../../api/hooks';
import { formatDay } from '../../../format';
import { ConfirmByName } from '../../../parts/ConfirmByName';
import { PageHeader } from '../../../parts/PageHeader';
import { Restricted } from '../../../parts/Restricted';
import { detailsText } from '../../../text/invoice-details';
import { invoicesText as text } from '../../../text/invoices';
import { Corrections } from './Corrections';
import { customerOf, issuing, paths, pathTo, undecidedFor, type Invoice } from './data';
import { Downloads } from './Downloads';
import { dismissDraft, issueDraft } from './Drafts';
import { Gaps } from './Gaps';
import { Pending } from './Pending';
import { Sheet } from './Sheet';

function prospectOf(draft: Invoice): string {
  const why = undecidedFor(draft);
  if (why !== undefined) return text.undecided[why].text;
  if (draft.held !== true) return text.draftText(formatDay(draft.issue_date));
  return draft.gaps.length === 0 ? text.maybeIssuedText : text.heldText;
}

/** An invoice that is not issued yet, to check, correct and issue. */
export default function Draft() {
  const { id = '' } = useParams();
  const query = useApi<Invoice>(['invoices', 'draft', id], (signal) => api.GET(issuing('/drafts/{id}'), { params: { path: { id } }, signal }));
  // A draft keeps its id when it is issued.
  if (query.error?.status === 404) return <Navigate to={pathTo('issued', id)} replace />;
  const draft = query.data;
  if (draft === undefined) return <><PageHeader title={text.statuses.draft} description={'\u00a0'} /><Pending query={query} /></>;
  return (
    <>
      <PageHeader
        title={text.draftFor(draft.buyer.name)}
        description={prospectOf(draft)}
        actions={<><Downloads invoice={draft} /><Restricted to="manage_billing"><Actions draft={draft} /></Restricted></>}
      />
      <Stack gap="md">
        <Gaps invoice={draft} />
        <Sheet invoice={draft} buyer={<Anchor component={Link} size="sm" className="no-print" to={pathTo('buyers', customerOf(draft))}>{detailsText.edit}</Anchor>} />
      </Stack>
    </>
  );
}

function Actions({ draft }: { draft: Invoice }) {
  const navigate = useNavigate();
  const client = useQueryClient();
  const [open, setOpen] = useState<'corrections' | 'issue' | 'dismiss'>();
  const close = (): void => setOpen(undefined);
  const issue = useWrite(() => issueDraft(draft), {
    done: ({ issued, known }) => (issued.length + known === 0 ? text.nothingIssued : text.issuedSome(Math.max(1, issued.length))),
    failed: 'self',
    onSuccess: ({ issued: [invoice] }) => {
      void client.invalidateQueries({ queryKey: ['invoices'], refetchType: 'none' }); // the draft is not there to be read again
      void navigate(invoice === undefined ? paths.issued : pathTo('issued', invoice.invoice_id), { replace: true });
    },
  });
  const dismiss = useWrite(() => dismissDraft(draft), {
    done: text.dismissedSome(1),
    failed: 'self',
    onSuccess: () => {
      void client.invalidateQueries({ queryKey: ['invoices'], refetchType: 'none' });
      void navigate(paths.issued, { replace: true });
    },
  });
  const undecided = undecidedFor(draft) !== undefined;
  return (
    <>
      <Button variant="default" onClick={() => setOpen('corrections')}>{text.correct}</Button>
      {undecided && <Button variant="default" onClick={() => setOpen('dismiss')}>{text.dismiss}</Button>}
      <Button onClick={() => setOpen('issue')}>{draft.held === true && !undecided ? text.issueAnyway : text.issueNow}</Button>
      <Modal opened={open === 'corrections'} onClose={close} title={text.corrections} size="lg"><Corrections draft={draft} onClose={close} /></Modal>
      <ConfirmByName opened={open === 'issue'} onClose={close} title={text.issueQuestion(1)} action={text.issue} danger={false} busy={issue.isPending} error={issue.error} onConfirm={() => issue.mutate(undefined)}>
        {text.issueText}
      </ConfirmByName>
      <ConfirmByName opened={open === 'dismiss'} onClose={close} title={text.dismissQuestion(1)} action={text.dismiss} busy={dismiss.isPending} error={dismiss.error} onConfirm={() => dismiss.mutate(undefined)}>
        {text.dismissText}
      </ConfirmByName>
    </>
  );
}
