package dev.sluice.sync.codec;

import dev.sluice.sync.ChangeSet;
import dev.sluice.sync.ChangeVersion;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChange.Terms;
import dev.sluice.sync.SharedChanges;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes a director's {@link SharedChanges}: of its changes only what differs from the last time.
 */
final class ChangeWriter {
  /** Fits the buffer of {@link FrameWriter}. */
  private static final int PART_BYTES = 800;

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final DataOutputStream record = new DataOutputStream(bytes);
  private @Nullable SharedChanges last;

  void write(SharedChanges changes, FrameWriter to) throws IOException {
    if (changes.equals(last)) {
      return;
    }
    ChangeSet before = last == null ? ChangeSet.EMPTY : last.known();
    for (Item item : before.byItem().keySet()) {
      if (!changes.known().byItem().containsKey(item)) {
        item(item);
        send(FrameFormat.CHANGE_DROPPED, to);
      }
    }
    for (SharedChange change : changes.known().all()) {
      if (!change.equals(before.byItem().get(change.item()))) {
        change(change);
        send(FrameFormat.CHANGE, to);
      }
    }
    for (Map.Entry<Item, String> skipped : changes.skipped().entrySet()) {
      item(skipped.getKey());
      reason(skipped.getValue());
      send(FrameFormat.CHANGE_SKIPPED, to);
    }
    record.writeBoolean(changes.enabled());
    reason(changes.planeFault());
    record.writeBoolean(changes.knowsBlocks());
    send(FrameFormat.CHANGES, to);
    last = changes;
  }

  /** Follows the frame of the order itself, which is all there is of a released version's. */
  void siteOrder(String site, ChangeVersion version, FrameWriter to) throws IOException {
    if (version.origin() == ChangeVersion.UNKNOWN) {
      return;
    }
    text(site);
    version(version);
    send(FrameFormat.SITE_ORDER_VERSION, to);
  }

  private void change(SharedChange change) throws IOException {
    item(change.item());
    version(change.version());
    text(change.author());
    record.writeBoolean(change.value() != null);
    text(Objects.requireNonNullElse(change.value(), ""));
    // Released versions ignore the rest of a record.
    Terms terms = change.terms();
    if (!terms.equals(Terms.NONE)) {
      text(terms.covers());
      record.writeInt(terms.keep());
      record.writeBoolean(terms.setAside());
    }
  }

  private void item(Item item) throws IOException {
    text(item.site());
    text(item.service());
    text(item.real());
    text(item.aspect().name());
  }

  private void version(ChangeVersion version) throws IOException {
    record.writeLong(version.millis());
    record.writeLong(version.origin());
    record.writeByte(version.seen().size());
    for (Map.Entry<Long, Long> seen : version.seen().entrySet()) {
      record.writeLong(seen.getKey());
      record.writeLong(seen.getValue());
    }
  }

  private void reason(String text) throws IOException {
    text(text.substring(0, Math.min(text.length(), FrameFormat.MAX_REASON)));
  }

  private void text(String text) throws IOException {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    record.writeInt(utf8.length);
    record.write(utf8);
  }

  private void send(int type, FrameWriter to) throws IOException {
    byte[] all = bytes.toByteArray();
    bytes.reset();
    int at = 0;
    for (; all.length - at > PART_BYTES; at += PART_BYTES) {
      to.begin(FrameFormat.CHANGE_PART, PART_BYTES).put(all, at, PART_BYTES);
    }
    to.begin(type, all.length - at).put(all, at, all.length - at);
  }
}
