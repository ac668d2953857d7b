<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { MAX_CHOICES } from '../../lib/chat/content.ts';
  import { draftStore, readPollDraft, savePollDraft } from '../../lib/chat/drafts.ts';
  import { pollFrom, TOO_MANY_CHOICES } from '../../lib/polls/form.ts';
  import { MIN_CHOICES } from '../../lib/polls/format.ts';
  import { clusterNowMs } from '../../lib/status/cluster-clock.ts';
  import { getChat } from '../../state/context.ts';
  import { sendPoll } from '../../state/polls/sending.ts';
  import { view } from '../../state/view.svelte.ts';
  import Dialog from '../Dialog.svelte';
  import Icon from '../Icon.svelte';

  const chat = getChat();

  let { room, onsend }: { room: string; onsend: () => void } = $props();
  const emptyChoice = () => ({ label: '', places: '' });
  /** The dialog's properties may be gone by the time that it closes. */
  const draftRoom = untrack(() => room);
  const draft = readPollDraft(draftRoom, draftStore());
  let question = $state(draft?.question ?? '');
  let choices = $state([...(draft?.choices ?? [emptyChoice(), emptyChoice()])]);
  let deadline = $state(draft?.deadline ?? '');
  let errorText = $state('');
  let list = $state<HTMLElement | null>(null);
  let deadlineField = $state<HTMLInputElement | null>(null);

  const keep = () => savePollDraft(draftRoom, { question, choices, deadline }, draftStore());

  function discard() {
    savePollDraft(draftRoom, null, draftStore());
    view.dismiss();
  }

  /** Enter leads to the next choice. Only the button sends, because a poll cannot be edited. */
  function keyed(event: KeyboardEvent, next = choices.length + 1) {
    // Safari marks the Enter that ends an IME composition only by this key code.
    if (event.key !== 'Enter' || event.isComposing || event.keyCode === 229) {
      return;
    }
    event.preventDefault();
    if (next < choices.length) {
      void focusChoice(next);
    } else if (next === choices.length && choices.at(-1)?.label !== '') {
      add();
    }
  }

  async function focusChoice(at: number) {
    await tick();
    list?.querySelectorAll('li')[at]?.querySelector('input')?.focus();
  }

  function add() {
    errorText = choices.length < MAX_CHOICES ? '' : TOO_MANY_CHOICES;
    if (errorText === '') {
      choices.push(emptyChoice());
      void focusChoice(choices.length - 1);
    }
  }

  function remove(at: number) {
    choices.splice(at, 1);
    keep();
    errorText = '';
    void focusChoice(Math.min(at, choices.length - 1));
  }

  function send(event: SubmitEvent) {
    event.preventDefault();
    // A date without a time has an empty value, which would open a poll without a deadline.
    const poll = deadlineField?.validity.badInput
      ? 'The deadline is incomplete. Give both a date and a time, or neither.'
      : pollFrom({ question, choices, deadline }, clusterNowMs());
    if (typeof poll === 'string') {
      errorText = poll;
    } else {
      onsend();
      sendPoll(chat, chat.rooms.room(room), poll);
      discard();
    }
  }
</script>

<Dialog title="New poll">
  <form onsubmit={send} oninput={keep} style:display="contents" novalidate>
    <div>
      <label class="name" for="poll-question">Question</label>
      <input
        class="field"
        id="poll-question"
        dir="auto"
        bind:value={question}
        onkeydown={(event) => keyed(event, 0)}
        autocomplete="off"
        data-first
      />
    </div>
    <fieldset class="new-choices">
      <legend>Choices</legend>
      <ol bind:this={list}>
        {#each choices as choice, at (choice)}
          <li>
            <input
              class="field"
              dir="auto"
              aria-label="Choice {at + 1}"
              placeholder="Choice {at + 1}"
              bind:value={choice.label}
              onkeydown={(event) => keyed(event, at + 1)}
              autocomplete="off"
            />
            <input
              class="field places"
              inputmode="numeric"
              aria-label="Places for choice {at + 1}"
              placeholder="Places"
              bind:value={choice.places}
              onkeydown={(event) => keyed(event, at + 1)}
              autocomplete="off"
            />
            {#if choices.length > MIN_CHOICES}
              <button type="button" class="icon" aria-label="Remove choice {at + 1}" onclick={() => remove(at)}>
                <Icon name="x" />
              </button>
            {/if}
          </li>
        {/each}
      </ol>
      <p class="t13 dim">Places are optional. The first voters get them, and later ones join a waiting list.</p>
      <button type="button" class="btn small" onclick={add}><Icon name="plus" small />Add a choice</button>
    </fieldset>
    <div>
      <label class="name" for="poll-deadline">Deadline (optional)</label>
      <input
        class="field"
        id="poll-deadline"
        type="datetime-local"
        bind:this={deadlineField}
        bind:value={deadline}
        onkeydown={keyed}
      />
    </div>
    <p class="t13 dim">
      Votes are not secret: everybody in this room sees who chose what. Somebody with two user names can vote twice. You cannot
      edit the poll after sending it.
    </p>
    {#if errorText !== ''}<p role="alert">{errorText}</p>{/if}
    <div class="ends">
      <button type="button" class="btn" onclick={discard}>Cancel</button>
      <button class="btn main">Send the poll</button>
    </div>
  </form>
</Dialog>
