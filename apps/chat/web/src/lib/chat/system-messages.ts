/** Describes a change to a room or its members in one sentence. */

import { escapeName } from '../escape.ts';
import { SEALING } from './content.ts';
import { until } from './restrictions.ts';
import type { ChangeItem, RenamingItem } from './timeline.ts';

export function systemMessageOf(item: ChangeItem | RenamingItem): string {
  const who = escapeName(item.author);
  if (item.kind === 'renaming') {
    return item.title === '' ? `${who} changed the room’s name or picture` : `${who} named the room “${escapeName(item.title)}”`;
  }
  const { change, name, untilUs, timeUs } = item;
  const whom = escapeName(name);
  switch (change) {
    case 0:
      return `${whom} joined`;
    case 1:
      return `${whom} left`;
    case 2:
      return `${who} invited ${whom}`;
    case 3:
      return `${who} removed ${whom} from the room`;
    case 4:
      return untilUs === 0 ? `${who} unmuted ${whom}` : `${who} muted ${whom}${until(untilUs, timeUs)}`;
    case 5:
      return untilUs === 0 ? `${who} unbanned ${whom}` : `${who} banned ${whom} from the room${until(untilUs, timeUs)}`;
    case 6:
      return `${whom} is now a regular member`;
    case 7:
      return `${who} made ${whom} a moderator`;
    case SEALING:
      return `${who} turned on end-to-end encryption. Only this room’s members can read new messages.`;
    default:
      return `${who} made ${whom} an owner`;
  }
}
