// The shop in the local cluster, as its operators see it.

import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect } from '@playwright/test';

export const NAMESPACE = 'storefront-production';
export const ROOT = resolve(import.meta.dirname, '../..');
export const KUBECONFIG = `${ROOT}/target/cluster/kubeconfig`;
export const ADMIN = { email: 'admin@shop.example', password: 'password-of-the-tests' };

const WITHIN_MILLIS = 12 * 60_000;
/** Each call of kubectl takes a fifth of a second of processor time from the shop. */
const POLLING = { timeout: WITHIN_MILLIS, intervals: [5000] };

/** Runs a program without this machine's proxies, and returns its output. */
export async function run(program: string, args: string[], cwd = ROOT): Promise<string> {
  const env = {
    PATH: `${ROOT}/target/cluster/bin:${process.env.PATH}`,
    KUBECONFIG,
    KUBECTL: 'cluster kubectl',
    KUBECACHEDIR: `${ROOT}/target/soak/kubectl`,
  };
  const options = { cwd, env, timeout: WITHIN_MILLIS, maxBuffer: 1 << 28 };
  return (await promisify(execFile)(program, args, options)).stdout;
}

export const kubectl = (...args: string[]) => run('cluster', ['kubectl', '-n', NAMESPACE, ...args]);
export const orlop = (...args: string[]) => run(`${process.env.ORLOP_CLI}`, ['-n', NAMESPACE, ...args]);
export const zone = (fault: 'cut' | 'heal', number: string) =>
  run(`${ROOT}/target/debug/xtask`, ['zone', fault, number]);

const get = async (...args: string[]) => JSON.parse(await kubectl('get', ...args, '-o', 'json'));

export async function edgeAddress(): Promise<string> {
  return (await get('service/storefront-edge')).spec.clusterIP;
}

export async function waitUntilReady(): Promise<void> {
  const state = async () => {
    const { metadata, status } = await get('appplatform/storefront');
    const ready = status.conditions.find((condition: { type: string }) => condition.type === 'Ready');
    return status.observedGeneration === metadata.generation && ready.status === 'True'
      ? 'ready'
      : ready.message;
  };
  await expect.poll(state, POLLING).toBe('ready');
}

/** The pod of PostgreSQL's primary, and its node. */
export async function primary(): Promise<{ pod: string; node: string }> {
  const { items } = await get('endpointslices', '-l', 'kubernetes.io/service-name=storefront-db');
  const [endpoint] = items[0].endpoints;
  return { pod: endpoint.targetRef.name, node: endpoint.nodeName };
}

/**
 * Releases a new revision, and waits until the old one no longer runs as a whole. The frontend and the reviews
 * change between two builds that share no name of a script.
 */
export async function release(component: 'web' | 'reviews' | 'api'): Promise<void> {
  const list = component === 'api' ? 'apis' : 'services';
  const declared: { name: string; image?: string }[] = (await get('appplatform/storefront')).spec[list];
  const index = declared.findIndex(({ name }) => name === component);
  const add = (field: string, value: unknown) => ({
    op: 'add',
    path: `/spec/${list}/${index}/${field}`,
    value,
  });
  const image = declared[index]?.image?.replace(/\d$/, (tag) => (tag === '1' ? '2' : '1'));
  const patch = [add('env', [{ name: 'RELEASED_AT', value: new Date().toISOString() }])];
  if (image) patch.push(add('image', image));

  const status = async () => (await get(`appservice/storefront-${component}`)).status;
  const before = (await status()).activeRevision;
  await kubectl('patch', 'appplatform/storefront', '--type=json', '--patch', JSON.stringify(patch));
  const hasEnded = async () => {
    const { activeRevision, release, hold } = await status();
    expect(hold).toBeUndefined();
    return activeRevision !== before && !release;
  };
  await expect.poll(hasEnded, POLLING).toBe(true);
}

export function figure(name: string, value: string | number, unit: string): void {
  console.log(`figure: storefront.${name} ${value} ${unit}`);
}
