import { parseJson } from '../../src/base/json.ts';
import { type Responses, withoutIds } from '../../src/openbao/testing/recordings.ts';
import type { CannedResponse } from '../../src/openbao/testing/replay-server.ts';
import { type HttpRequest, send } from '../servers/http.ts';

/** The options of a request, besides method and path. */
export interface RecordedRequest {
  readonly token?: string;
  readonly body?: unknown;
}

/** Sends requests such as `GET sys/leader` to a server in order, and returns the responses. */
export async function ask(address: string, questions: Readonly<Record<string, RecordedRequest>>): Promise<Responses> {
  const responses: Record<string, CannedResponse> = {};
  for (const [request, question] of Object.entries(questions)) {
    const [method = '', path = ''] = request.split(' ');
    const query = path === 'sys/health' ? HEALTH_QUERY : '';
    responses[withoutIds(request)] = await record(`${address}/v1/${path}${query}`, { method, ...question });
  }
  return responses;
}

/** The same query as the product sends. */
const HEALTH_QUERY = '?standbyok=true&perfstandbyok=true&sealedcode=200&uninitcode=200';

async function record(
  url: string,
  { token, ...request }: RecordedRequest & Pick<HttpRequest, 'method'>,
): Promise<CannedResponse> {
  const headers = token === undefined ? {} : { 'x-vault-token': token };
  const { status, headers: given, body } = await send(url, { ...request, headers });
  const { location, 'content-type': type = '' } = given;
  const isSnapshot = type.includes('gzip');
  return {
    status,
    ...(location !== undefined && { headers: { location } }),
    ...(isSnapshot && { headers: { 'content-type': type } }),
    body: isSnapshot ? 'a snapshot' : (parseJson(body.toString()) ?? body.toString()),
  };
}
