import setUpCluster from '../setup.mts';

/** Jest calls this once before the tests that need three workers. */
export default function setup(): Promise<void> {
  process.env.NODES = '3';
  return setUpCluster();
}
