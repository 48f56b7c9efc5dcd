import { IconFileSpreadsheet } from '@tabler/icons-react';

import type { Answer } from '../api/problem';
import { text } from '../text/common';
import { DownloadButton } from './DownloadButton';

/** Saves a CSV file of the API as one for Excel, which in many languages reads CSV wrongly. */
export function ExcelButton({ read, name }: { read: () => Promise<Answer<unknown>>; name: string }) {
  const readWorkbook = async () => {
    const answer = await read();
    if (!(answer.data instanceof Blob)) return answer;
    const { toExcel } = await import('./excel');
    return { ...answer, data: await toExcel(await answer.data.text()) };
  };
  return <DownloadButton variant="default" leftSection={<IconFileSpreadsheet size={16} />} name={`${name}.xlsx`} read={readWorkbook}>{text.excel}</DownloadButton>;
}
