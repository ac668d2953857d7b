<script lang="ts">
  import { codeOf, readPublicIdentity, type MembershipChangeRequest } from '../../lib/committee/membership-request.ts';
  import { committeeFile } from '../../lib/committee/committee-file.ts';
  import { copy } from '../../lib/browser/copy.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { midSentence } from '../../lib/committee/machine-names.ts';
  import { plainName } from '../../lib/committee/profiles.ts';
  import { saveBytes } from '../../lib/browser/save.ts';
  import { ordinal } from '../../lib/text/english.ts';
  import { changesOf, signingErrorText } from '../../state/changes.svelte.ts';
  import { getChat } from '../../state/context.ts';
  import { titleOfChange } from '../../state/machines.ts';
  import { view } from '../../state/view.svelte.ts';
  import Dialog from '../Dialog.svelte';
  import Icon from '../Icon.svelte';
  import ChangeSummary from './ChangeSummary.svelte';

  const chat = getChat();

  /** Shows the pending membership change `id`, or proposes to replace the replica `leave`. */
  let { id = '', leave = -1 }: { id?: string; leave?: number } = $props();
  const { cluster, committee } = chat;
  const changes = changesOf(chat);
  const epoch = committee.epoch;
  const STEPS = `outvote init --home chat --name YOU --address YOUR.HOST:4100   # send back what it prints
cp committee.toml chat/config/ && outvote start --home chat`;

  let pasted = $state('');
  let errorText = $state('');
  let isBusy = $state(false);
  let isCopied = $state(false);
  let part = $derived(readPublicIdentity(pasted));
  let open = $derived(changes.open.find((one) => one.id === id));
  let change = $derived(
    part === null
      ? open
      : {
          mode: committee.mode,
          leave: [leave],
          come: [{ name: plainName(part.name), code: codeOf(part), hasCopy: false }],
          approvedBy: [] as number[],
        },
  );
  let delay = $derived(open === undefined ? '' : changes.delayOf(open));
  let isWanted = $derived(change !== undefined && !change.approvedBy.includes(cluster.me) && delay === '');
  let title = $derived(
    change !== undefined ? `${titleOfChange(chat, change)}?` : id === '' ? 'Replace a machine' : 'The machines',
  );

  if (chat.isInviteOnly) {
    void chat.encryption.hosts.learn(true);
  }
  $effect(() => {
    // After an epoch change, this change has either been applied or its replica IDs are out of
    // date.
    if (committee.epoch !== epoch) {
      view.dialog = { kind: 'machines' };
    }
  });

  async function agree() {
    const request: MembershipChangeRequest = part === null ? { approve: id } : { replace: { ...part, leave } };
    isBusy = true;
    errorText = '';
    try {
      const result = await changes.request(request);
      if (result !== id && committee.epoch === epoch) {
        view.dialog = { kind: 'change', id: result };
      }
    } catch (error) {
      errorText = signingErrorText(error);
    }
    isBusy = false;
  }

  function saveFile() {
    const { description, profiles } = chat.committeeFollower;
    saveBytes(committeeFile(committee, description, profiles.all), 'committee.toml', 'application/toml');
  }
</script>

<Dialog {title} step={String(change === undefined)}>
  {#if change !== undefined}
    <ChangeSummary {change} />
    <p class="t13 dim">
      {delay !== ''
        ? `The change has enough approvals. ${delay}`
        : `The change happens automatically after the ${ordinal(committee.quorum)} approval. No messages are lost.`}
    </p>
    {#if change.leave.length > 0}
      <p class="t13">
        People who use the chat at the address of {change.leave.map((id) => midSentence(cluster.nameOf(id))).join(' or ')}
        <b>will lose their account</b> when it is switched off or erased, and so may its owner. They must first link a device at another
        machine’s address or save a recovery code.
      </p>
    {/if}
    {#if isWanted && !changes.isOwner}
      <p class="t13">
        This machine’s owner can approve the change here, or on the machine with
        <code>outvote committee {part === null ? `approve ${escapeName(id.slice(0, 8))}` : `replace ${leave} PART`}</code>.
      </p>
    {/if}
    <p class="t13" role="status">{escapeName(errorText)}</p>
    {#if isWanted && changes.isOwner}
      <div class="ends">
        <button class="btn" onclick={() => view.dismiss()}>Not now</button>
        <button class="btn main" disabled={isBusy} onclick={agree}>
          {change.come.length > 0 ? 'Yes, the same code' : 'Approve'}
        </button>
      </div>
    {/if}
  {:else if id === ''}
    <p>
      Ask a friend whose computer is always on to take over from {midSentence(cluster.nameOf(leave))}. Send them these steps and
      the file.
    </p>
    <pre class="t12 commands">{STEPS}</pre>
    <div class="ends">
      <button class="btn" onclick={saveFile}>Save the file</button>
      <button class="btn" onclick={async () => (isCopied = await copy(STEPS))}>
        <Icon name={isCopied ? 'check' : 'copy'} />Copy the steps
      </button>
    </div>
    <input class="field" aria-label="Output of the first step" placeholder="Output of the first step" bind:value={pasted} />
    <p class="t13" role="status">
      {pasted === '' ? '' : 'This is incomplete. Paste the whole output, with two keys and an address.'}
    </p>
  {:else}
    <p>This change was not found. It may have finished or expired.</p>
  {/if}
</Dialog>
