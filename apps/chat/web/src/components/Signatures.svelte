<script lang="ts">
  import type { Snippet } from 'svelte';
  import { explanationOf } from 'outvote-client/audit';
  import { formatJson, type Json, toHex } from 'outvote-client/encoding';
  import { NO_REPLICA_ID, placeIn, type VerifiedReceipt } from 'outvote-client/verify';
  import type { MessageAddress } from '../lib/chat/content.ts';
  import { committeeFile } from '../lib/committee/committee-file.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { midSentence } from '../lib/committee/machine-names.ts';
  import { saveBytes } from '../lib/browser/save.ts';
  import { number } from '../lib/text/english.ts';
  import { getChat } from '../state/context.ts';
  import { view } from '../state/view.svelte.ts';
  import Icon from './Icon.svelte';

  const chat = getChat();

  /** Shows which replicas signed a receipt, what their signatures prove, and the receipt itself. */
  type Props = {
    verdict: VerifiedReceipt;
    receipt: Json;
    about: string;
    hint?: string;
    line?: MessageAddress;
    person?: string;
    /**
     * The key for this message alone. It is saved with the receipt, which then proves the plain
     * text.
     */
    secret?: string | undefined;
    more?: Snippet;
  };
  let { verdict, receipt, about, hint, line, person = chat.me, secret, more }: Props = $props();
  const { committee } = chat;
  /** Maps a replica ID from the committee of the receipt's block to the current committee. */
  const placeNow = (id: number) => placeIn(committee, verdict.committee, id);
  /** A demo's visitor knows a replaced machine by the number that it had. */
  const nameOf = (id: number) =>
    committee.demo && placeNow(id) === NO_REPLICA_ID ? `Machine ${id} (since replaced)` : chat.cluster.nameOf(placeNow(id));
  let fileName = $derived(`receipt-${verdict.sequence}-${verdict.nonce}.json`);
  /** The first block in which each liar was proven to have lied. */
  let lies = $derived.by(() => {
    const proven = chat.cluster.evidence.flatMap(({ check }) => (check?.kind === 'proven' ? [check] : []));
    return new Map(
      proven.sort((a, b) => Number(b.sequence - a.sequence)).map(({ accused, sequence }) => [accused, Number(sequence)]),
    );
  });
  /**
   * A receipt names a device. This is the key of the device's owner, if any of that person's device
   * lists included the device.
   */
  let verifiedOwner = $state('');
  let author = $derived(chat.people.nameOf(verifiedOwner || toHex(verdict.author)));
  $effect(() => {
    const owner = person;
    const device = toHex(verdict.author);
    void chat.lists.isDeviceOf(owner, device).then(
      (isOwnersDevice) => (verifiedOwner = isOwnersDevice ? owner : ''),
      () => undefined,
    );
  });
  const SHAPES = {
    signed: 'M1.5.5h7a1 1 0 0 1 1 1v7a1 1 0 0 1-1 1h-7a1 1 0 0 1-1-1v-7a1 1 0 0 1 1-1z',
    // A receipt holds only the required number of signatures, because more would prove nothing
    // more.
    'not needed': 'M1 1h8v8H1zM2.2 2.2v5.6h5.6V2.2z',
    lied: 'M5 .3 10 9.5H0z',
    'signed two versions': 'M5 .3 10 9.5H0z',
    'excluded for lying': 'M5 .3 10 9.5H0z',
  };

  /** Formats bytes as groups of eight hex digits, which are easier to compare by eye. */
  const grouped = (bytes: Uint8Array) => toHex(bytes).match(/.{8}/g)?.join(' ');

  function wordFor(id: number): keyof typeof SHAPES {
    const hasSigned = verdict.committers.includes(id);
    const lied = lies.get(placeNow(id)) ?? Infinity;
    const here = Number(verdict.ordered);
    if (lied < here && !hasSigned) {
      return 'excluded for lying';
    }
    // Signatures that a replica made before it lied remain valid.
    return lied !== here ? (hasSigned ? 'signed' : 'not needed') : hasSigned ? 'signed two versions' : 'lied';
  }

  function seeVotes() {
    const shown = line; // Read first, because closing the dialog clears `line`.
    view.dismiss();
    view.open('stage', null, shown);
  }

  function save() {
    const proof = secret === undefined ? receipt : { ...(receipt as Record<string, Json>), secret };
    saveBytes(`${formatJson(proof)}\n`, fileName, 'application/json');
  }

  function saveCommittee() {
    const { description, profiles } = chat.committeeFollower;
    saveBytes(committeeFile(committee, description, profiles.all), 'committee.toml', 'application/toml');
  }
</script>

<ul class="votes">
  {#each verdict.committee.members as member, id (member.consensusKey)}
    {const word = $derived(wordFor(id))}
    {const colour = $derived(word === 'signed' ? 'ok' : word === 'not needed' ? 'dim' : 'bad')}
    <li class={{ x: colour === 'bad' }} data-vote={word}>
      <svg class={colour} width="18" height="18" viewBox="0 0 10 10" fill="currentColor" aria-hidden="true">
        <path d={SHAPES[word]} fill-rule="evenodd" />
      </svg>
      <b>{nameOf(id)}</b><span class={colour === 'bad' ? 'bad' : 'dim'}>{word}</span>
    </li>
  {/each}
</ul>
<p>{about}</p>
{#if hint !== undefined}<p class="t13 dim">{hint}</p>{/if}
<details>
  <summary><Icon name="next" small />Details</summary>
  <dl>
    <dt>Outcome</dt>
    <dd>{escapeName(explanationOf(verdict))}</dd>
    {@render more?.()}
    {#if verdict.ordered !== verdict.sequence}
      <dt>Ordered</dt>
      <dd>in block {verdict.ordered}, then held until the sender’s previous message arrived</dd>
    {/if}
    <dt>Checking</dt>
    <dd>
      Anybody can check the proof offline. Save it,
      <button class="link" onclick={saveCommittee}>save the list of machines</button>, and run this in their folder:
      <code>outvote receipt verify {fileName} <span style:white-space="nowrap">--committee</span> committee.toml</code>
    </dd>
    <dt>Block</dt>
    <dd>{verdict.sequence}, <code>{grouped(verdict.block)}</code></dd>
    <dt>Proposed by</dt>
    <dd>{midSentence(nameOf(verdict.leader))}, in view {verdict.view}</dd>
    <dt>Sender’s key</dt>
    <dd><code>{grouped(verdict.author)}</code></dd>
    <dt>Name</dt>
    <dd>
      {author !== ''
        ? `${escapeName(author)}, confirmed by at least ${number(committee.weak)} machines`
        : 'unknown: the proof contains no name, and too few machines confirm it right now'}
    </dd>
  </dl>
</details>
<div class="ends">
  {#if chat.hasStage}<button class="link push t13" onclick={seeVotes}>See it in slow motion</button>{/if}
  <button class="btn main" onclick={save}>Save the proof</button>
</div>
