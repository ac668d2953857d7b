/**
 * The canonical bytes of the committee in a committee file, which the page gets from its replica
 * and never reads itself.
 */

import { Writer } from '../../src/encoding/borsh.ts';
import { fromHex } from '../../src/encoding/bytes.ts';

export function committeeBytes(text: string): { bytes: Uint8Array; cluster: string } {
  const all = (key: string) => [...text.matchAll(new RegExp(`^${key} = "?([^"\\n]*)"?$`, 'gm'))].map((match) => match[1] ?? '');
  const first = (key: string) => all(key)[0] ?? '';
  const keys = (name: string) => all(name).map((digits) => fromHex(digits.toLowerCase()) ?? new Uint8Array());
  const consensus = keys('consensus_key');
  const links = keys('link_key');
  const bytes = new Writer()
    .fixed(keys('genesis_salt')[0] ?? new Uint8Array(), 32)
    .u64(BigInt(first('epoch')))
    .u8(first('mode') === 'byzantine' ? 0 : 1)
    .bool(first('demo') === 'true')
    .u64(BigInt(first('checkpoint_interval')))
    .u64(BigInt(first('checkpoint_bytes')))
    .u64(BigInt(first('tenure_blocks')))
    .u64(BigInt(first('tenure_ms')))
    .list(consensus, (writer, key) => writer.fixed(key, 32).fixed(links[consensus.indexOf(key)] ?? new Uint8Array(), 32))
    .bytes();
  return { bytes, cluster: first('cluster') };
}
