package dev.sluice.sync.codec;

import dev.sluice.config.ParsedServiceBlock;
import dev.sluice.linux.HeapLimit;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChange.Terms;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SharedChangeVersion;
import dev.sluice.sync.SharedChangesReport;
import java.io.ByteArrayOutputStream;
import java.net.ProtocolException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the runtime overrides, such as drains and weights, that a peer's {@link
 * SharedChangeWriter} sends. {@link FrameFormat#CHANGE_PART} describes the encoding.
 *
 * <p>The writer sends only differences, so this reader keeps the peer's changes for the lifetime of
 * the sync link. A long record arrives in several frames, which are reassembled here. Each {@link
 * FrameReader} owns one instance, and uses it on the link's thread.
 */
final class SharedChangeReader {
  /**
   * The maximum size of a reassembled record. It fits the longest configuration block of an added
   * service at three bytes per character, plus the other fields of the change.
   */
  private static final int MAX_RECORD_BYTES = 1 << 17;

  private static final int MAX_CHANGES = 1 << 18;

  /** The latest valid timestamp: the end of the year 9999. */
  private static final long MAX_MILLIS = 253_402_300_799_999L;

  /** The parts of the current record that have arrived so far. */
  private final ByteArrayOutputStream parts = new ByteArrayOutputStream();

  private final Map<Item, SharedChange> known = new LinkedHashMap<>();
  private final Map<Item, String> skipped = new HashMap<>();
  private @Nullable SharedChangesReport lastComplete;

  /** The estimated heap of {@link #known}. A peer with more memory can have more than fits here. */
  private long knownBytes;

  /** Returns the last complete report, or null if the peer's release sends none. */
  @Nullable SharedChangesReport lastComplete() {
    return lastComplete;
  }

  void read(int type, ByteBuffer body, DirectorSummaryReader summary) throws ProtocolException {
    if (parts.size() + body.remaining() > MAX_RECORD_BYTES) {
      throw new ProtocolException("it sent a change of more than " + MAX_RECORD_BYTES + " bytes");
    }
    byte[] part = new byte[body.remaining()];
    body.get(part);
    parts.writeBytes(part);
    if (type == FrameFormat.CHANGE_PART) {
      return;
    }
    ByteBuffer record = ByteBuffer.wrap(parts.toByteArray());
    parts.reset();
    try {
      readRecord(type, record, summary);
    } catch (BufferUnderflowException _) {
      throw new ProtocolException("it sent a change that is cut off");
    }
    if (known.size() > MAX_CHANGES || skipped.size() > MAX_CHANGES) {
      throw new ProtocolException("it sent more than " + MAX_CHANGES + " changes");
    }
    if (knownBytes > HeapLimit.OF_PROCESS.bytes() / 4) {
      throw new ProtocolException(
          "its runtime overrides do not fit into " + HeapLimit.OF_PROCESS.describe());
    }
  }

  private static long heapBytes(@Nullable SharedChange change) {
    return change == null ? 0 : 600 + 2L * Objects.toString(change.value(), "").length();
  }

  private void readRecord(int type, ByteBuffer in, DirectorSummaryReader summary)
      throws ProtocolException {
    if (type == FrameFormat.SITE_COMMAND_VERSION) {
      summary.setSiteCommandVersion(readLine(in), readVersion(in));
      return;
    }
    if (type == FrameFormat.CHANGES) {
      boolean enabled = in.get() != 0;
      String planeFault = readLine(in);
      // The next byte is only for 0.4.0.
      boolean compactDrains = in.remaining() > 1 && in.get(in.position() + 1) != 0;
      lastComplete =
          new SharedChangesReport(
              enabled, new SharedChangeSet(known), skipped, planeFault, compactDrains);
      skipped.clear();
      return;
    }
    Item item = readItem(in);
    if (item == null) {
      return;
    }
    switch (type) {
      case FrameFormat.CHANGE_DROPPED -> knownBytes -= heapBytes(known.remove(item));
      case FrameFormat.CHANGE_SKIPPED -> skipped.put(item, readLine(in));
      default -> {
        SharedChangeVersion version = readVersion(in);
        String author = readLine(in);
        boolean hasValue = in.get() != 0;
        String value = StandardCharsets.UTF_8.decode(readText(in)).toString();
        if (value.length() > ParsedServiceBlock.MAX_CHARACTERS) {
          throw new ProtocolException("it sent a change of " + value.length() + " characters");
        }
        // The terms, such as the command's --keep, are optional.
        Terms terms =
            in.hasRemaining()
                ? new Terms(
                    readLine(in), in.getInt(), in.get() != 0, in.hasRemaining() && in.get() != 0)
                : Terms.NONE;
        var change = new SharedChange(item, hasValue ? value : null, version, author, terms);
        knownBytes += heapBytes(change) - heapBytes(known.put(item, change));
      }
    }
  }

  /** Reads an item. Returns null if its aspect is one that only a later release knows. */
  private static @Nullable Item readItem(ByteBuffer in) {
    String site = readLine(in);
    String service = readLine(in);
    String real = readLine(in);
    String name = readLine(in);
    for (Aspect aspect : Aspect.values()) {
      if (aspect.name().equals(name)) {
        return new Item(site, service, real, aspect);
      }
    }
    return null;
  }

  private static SharedChangeVersion readVersion(ByteBuffer in) throws ProtocolException {
    long millis = in.getLong();
    long origin = in.getLong();
    if (millis < 0 || millis > MAX_MILLIS) {
      throw new ProtocolException("it sent a change with the time " + millis);
    }
    Map<Long, Long> seen = new HashMap<>();
    for (int remaining = in.get() & 0xff; remaining > 0; remaining--) {
      seen.put(in.getLong(), in.getLong());
    }
    return new SharedChangeVersion(millis, origin, seen);
  }

  private static String readLine(ByteBuffer in) {
    return FrameReader.readSanitizedLine(readText(in), FrameFormat.MAX_REASON_CHARS);
  }

  private static ByteBuffer readText(ByteBuffer in) {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    ByteBuffer text = in.slice(in.position(), length);
    in.position(in.position() + length);
    return text;
  }
}
