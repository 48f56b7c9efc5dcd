// Writes the types of the API. The portal ships with its server, so it takes open lists as closed.
import { readFileSync, writeFileSync } from 'node:fs';
import openapiTS, { astToString } from 'openapi-typescript';

const spec = readFileSync('../../api/openapi.yaml', 'utf8').replaceAll('x-extensible-enum:', 'enum:');
writeFileSync('src/api/schema.d.ts', astToString(await openapiTS(spec)));
