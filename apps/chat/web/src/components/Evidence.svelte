<script lang="ts">
  import { midSentence } from '../lib/committee/machine-names.ts';
  import { saveBytes } from '../lib/browser/save.ts';
  import { conflictingBlocksIn } from '../lib/status/conflicting-blocks.ts';
  import type { SentVote } from '../stage/messages.ts';
  import { getChat } from '../state/context.ts';
  import Dialog from './Dialog.svelte';

  const chat = getChat();

  let { id }: { id: string } = $props();
  let shown = $derived(chat.cluster.evidence.find(({ reported }) => reported.id === id));
  let proven = $derived(shown?.check?.kind === 'proven' ? shown.check : null);

  let liar = $derived(chat.cluster.nameOf(proven?.accused ?? shown?.reported.accused ?? 0));
  let ids = $derived(conflictingBlocksIn(shown?.reported.proof ?? ''));

  const LINE = 'M.5.5h9v9h-9z';
  const OTHER = 'M5 .3 10 9.5H0z';
  /** The recipients of each conflicting message, if the web app recorded them. */
  let sentVotes = $state.raw<SentVote[] | null>(null);
  let stories = $derived(
    (ids ?? ['', '']).map((hash, at) => ({
      hash,
      isLine: at === 0,
      title: at === 0 ? 'First version' : 'Second version',
      ...(sentVotes?.[at] ?? { to: '', what: '' }),
    })),
  );

  $effect(() => {
    const liar = proven?.accused;
    const both = ids;
    if (chat.hasStage && liar !== undefined && both !== null) {
      void import('../stage/messages.ts').then(({ conflictingVotesOf }) => (sentVotes = conflictingVotesOf(chat, liar, both)));
    }
  });

  function save() {
    if (shown !== undefined) {
      saveBytes(
        `${JSON.stringify({ id: shown.reported.id, accused: shown.reported.accused, proof: shown.reported.proof }, null, 2)}\n`,
        `evidence-${shown.reported.id.slice(0, 8)}.json`,
        'application/json',
      );
    }
  }
</script>

<Dialog title="{liar} signed two conflicting versions">
  <ul class="votes two">
    {#each stories.toSorted((a, b) => Number(b.isLine) - Number(a.isLine)) as { hash, isLine, title, to, what } (hash)}
      {const kind = $derived(isLine ? 's' : 'x')}
      <li class={kind}>
        <span class={['v', kind]}>
          <svg class="g" viewBox="0 0 10 10" aria-hidden="true"><path d={isLine ? LINE : OTHER} /></svg>{proven?.accused}
        </span>
        <b>{to === '' ? title : `To ${to}`}</b>
        <span class="dim">{what}</span>
        <code>{hash.slice(0, 8)}</code>
      </li>
    {/each}
  </ul>
  <p>
    The two versions disagree about what happened at one point in the chat’s history, and {midSentence(liar)} signed both. An honest
    machine never does that, so anybody can check that it lied.
  </p>
  <p>The other machines keep this proof, and will never choose {midSentence(liar)} as their leader again.</p>
  <div class="ends"><button class="btn main" onclick={save}>Save the evidence</button></div>
</Dialog>
