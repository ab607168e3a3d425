package dev.sluice.sync.codec;

import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChange.Terms;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SharedChangeVersion;
import dev.sluice.sync.SharedChangesReport;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a director's {@link SharedChangesReport} (its replicated runtime overrides) as frames for
 * one sync link.
 *
 * <p>Only the changes that differ from the previous call are written; the peer's {@link
 * SharedChangeReader} remembers the rest. Each {@link FrameWriter} owns one instance, and uses it
 * on the link's thread.
 */
final class SharedChangeWriter {
  /**
   * The size of the parts into which a long record is split, so that each part fits the buffer of
   * {@link FrameWriter}.
   */
  private static final int PART_BYTES = 800;

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final DataOutputStream record = new DataOutputStream(bytes);
  private @Nullable SharedChangesReport lastWritten;

  void write(SharedChangesReport changes, FrameWriter out) throws IOException {
    if (changes.equals(lastWritten)) {
      return;
    }
    SharedChangeSet before = lastWritten == null ? SharedChangeSet.EMPTY : lastWritten.known();
    for (Item item : before.byItem().keySet()) {
      if (!changes.known().byItem().containsKey(item)) {
        writeItem(item);
        emitRecord(FrameFormat.CHANGE_DROPPED, out);
      }
    }
    for (SharedChange change : changes.known().all()) {
      if (!change.equals(before.byItem().get(change.item()))) {
        writeChange(change);
        emitRecord(FrameFormat.CHANGE, out);
      }
    }
    for (Map.Entry<Item, String> skipped : changes.skipped().entrySet()) {
      writeItem(skipped.getKey());
      writeReason(skipped.getValue());
      emitRecord(FrameFormat.CHANGE_SKIPPED, out);
    }
    record.writeBoolean(changes.enabled());
    writeReason(changes.planeFault());
    record.writeBoolean(true); // Without this byte, 0.4.0 assumes that blocks are not supported.
    record.writeBoolean(changes.compactDrains());
    emitRecord(FrameFormat.CHANGES, out);
    lastWritten = changes;
  }

  /**
   * Writes the version of a site drain command, after the frame of the command itself. A command
   * that a release before 0.4.0 has stored has no version, so nothing is written for it.
   */
  void writeSiteCommandVersion(String site, SharedChangeVersion version, FrameWriter out)
      throws IOException {
    if (version.origin() == SharedChangeVersion.UNKNOWN_ORIGIN) {
      return;
    }
    writeText(site);
    writeVersion(version);
    emitRecord(FrameFormat.SITE_COMMAND_VERSION, out);
  }

  private void writeChange(SharedChange change) throws IOException {
    writeItem(change.item());
    writeVersion(change.version());
    writeText(change.author());
    record.writeBoolean(change.value() != null);
    writeText(Objects.requireNonNullElse(change.value(), ""));
    // The terms (the command's conditions, such as --keep) come last, where 0.4.0 expects them.
    Terms terms = change.terms();
    if (!terms.equals(Terms.NONE)) {
      writeText(terms.covers());
      record.writeInt(terms.keep());
      record.writeBoolean(terms.setAside());
      if (terms.lastResort()) {
        record.writeBoolean(true);
      }
    }
  }

  private void writeItem(Item item) throws IOException {
    writeText(item.site());
    writeText(item.service());
    writeText(item.real());
    writeText(item.aspect().name());
  }

  private void writeVersion(SharedChangeVersion version) throws IOException {
    record.writeLong(version.millis());
    record.writeLong(version.origin());
    record.writeByte(version.seen().size());
    for (Map.Entry<Long, Long> seen : version.seen().entrySet()) {
      record.writeLong(seen.getKey());
      record.writeLong(seen.getValue());
    }
  }

  private void writeReason(String text) throws IOException {
    writeText(text.substring(0, Math.min(text.length(), FrameFormat.MAX_REASON_CHARS)));
  }

  private void writeText(String text) throws IOException {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    record.writeInt(utf8.length);
    record.write(utf8);
  }

  /**
   * Writes the buffered record as a frame of the given type, preceded by {@code CHANGE_PART} frames
   * if the record is long.
   */
  private void emitRecord(int type, FrameWriter out) throws IOException {
    byte[] encoded = bytes.toByteArray();
    bytes.reset();
    int offset = 0;
    for (; encoded.length - offset > PART_BYTES; offset += PART_BYTES) {
      out.beginFrame(FrameFormat.CHANGE_PART, PART_BYTES).put(encoded, offset, PART_BYTES);
    }
    out.beginFrame(type, encoded.length - offset).put(encoded, offset, encoded.length - offset);
  }
}
