<script lang="ts">
  import { toHex } from '../lib/bytes.ts';
  import { escapeName } from '../lib/escape.ts';
  import { getChat } from '../state/context.ts';
  import { letIn } from '../state/sealed/inviting.ts';

  const chat = getChat();

  let { room, label = 'Who may come in?', hasHistory = false }: { room: string; label?: string; hasHistory?: boolean } = $props();
  let who = $state('');
  let [trouble, done] = $state(['', '']);

  async function invite(event: SubmitEvent) {
    event.preventDefault();
    const wanted = who.trim();
    [trouble, done] = ['', ''];
    const exact = await chat.memberKey(wanted);
    // "klaus" finds Klaus, if nobody else could be meant.
    const alike = exact === null ? await chat.findAlike(wanted) : [];
    const [name = wanted] = alike;
    const member = exact ?? (alike.length === 1 ? await chat.memberKey(name) : null);
    if (member === null) {
      trouble =
        alike.length > 1
          ? `Who is meant: ${alike.join(' or ')}?`
          : `Nobody here is called “${escapeName(wanted)}”. They pick a name first, at the link.`;
      return;
    }
    trouble = await letIn(chat, room, [toHex(member)], hasHistory);
    if (trouble === '') {
      [done, who] = [`${name} can read and write here now.`, ''];
    }
  }
</script>

<form onsubmit={invite}>
  <label class="name" for="invited">{label}</label>
  <div class="linkbox">
    <input
      class="field"
      id="invited"
      bind:value={who}
      placeholder="A name"
      maxlength="64"
      autocomplete="off"
      required
      data-first
    />
    <button class="btn">Invite</button>
  </div>
  <p class="t13" role="status">{escapeName(trouble || done)}</p>
</form>
