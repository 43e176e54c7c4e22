import { expect, test } from '@jest/globals';
import { stable } from './stable.ts';

test('what differs in every recording is replaced, and the date of a build stays', () => {
  const response = {
    auth: { client_token: 's.AbCdEfGhIjKlMnOpQrStUvWx', accessor: 'zYxWvUtSrQpOnMlKjIhGfEdC' },
    request_id: '5c2e3a8e-1f0b-9d7c-3a4b-0123456789ab',
    active_time: '2026-12-20T10:00:00.123456789Z',
    build_date: '2025-07-30T08:00:00Z',
    raft_applied_index: 4_711,
  };
  expect(stable(response, new Date('2026-12-20T09:00:00Z'))).toEqual({
    auth: { client_token: 's.token', accessor: 'accessor' },
    request_id: '00000000-0000-0000-0000-000000000000',
    active_time: '2026-01-01T00:00:00Z',
    build_date: '2025-07-30T08:00:00Z',
    raft_applied_index: 100,
  });
});
