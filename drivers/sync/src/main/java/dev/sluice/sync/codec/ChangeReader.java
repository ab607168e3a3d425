package dev.sluice.sync.codec;

import dev.sluice.config.ServiceBlock;
import dev.sluice.sync.ChangeSet;
import dev.sluice.sync.ChangeVersion;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChange.Terms;
import dev.sluice.sync.SharedChanges;
import java.io.ByteArrayOutputStream;
import java.net.ProtocolException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads what {@link ChangeWriter} writes, and keeps the peer's changes for the life of the link.
 */
final class ChangeReader {
  /** The longest added block, in characters of three bytes, and the rest of its change. */
  private static final int MAX_RECORD = 1 << 17;

  private static final int MAX_CHANGES = 1 << 18;

  /** The end of the year 9999. */
  private static final long MAX_MILLIS = 253_402_300_799_999L;

  private final ByteArrayOutputStream parts = new ByteArrayOutputStream();
  private final Map<Item, SharedChange> known = new LinkedHashMap<>();
  private final Map<Item, String> skipped = new HashMap<>();
  private @Nullable SharedChanges complete;

  /** The last complete state; null: the peer is of a version that sends none. */
  @Nullable SharedChanges complete() {
    return complete;
  }

  void read(int type, ByteBuffer body, SummaryReader summary) throws ProtocolException {
    if (parts.size() + body.remaining() > MAX_RECORD) {
      throw new ProtocolException("it sent a change of more than " + MAX_RECORD + " bytes");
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
      record(type, record, summary);
    } catch (BufferUnderflowException _) {
      throw new ProtocolException("it sent a change that is cut off");
    }
    if (known.size() > MAX_CHANGES || skipped.size() > MAX_CHANGES) {
      throw new ProtocolException("it sent more than " + MAX_CHANGES + " changes");
    }
  }

  private void record(int type, ByteBuffer in, SummaryReader summary) throws ProtocolException {
    if (type == FrameFormat.SITE_ORDER_VERSION) {
      summary.orderVersion(line(in), version(in));
      return;
    }
    if (type == FrameFormat.CHANGES) {
      boolean enabled = in.get() != 0;
      String planeFault = line(in);
      boolean knowsBlocks = in.hasRemaining() && in.get() != 0;
      complete = new SharedChanges(enabled, new ChangeSet(known), skipped, planeFault, knowsBlocks);
      skipped.clear();
      return;
    }
    Item item = item(in);
    if (item == null) {
      return;
    }
    switch (type) {
      case FrameFormat.CHANGE_DROPPED -> known.remove(item);
      case FrameFormat.CHANGE_SKIPPED -> skipped.put(item, line(in));
      default -> {
        ChangeVersion version = version(in);
        String author = line(in);
        boolean hasValue = in.get() != 0;
        String value = StandardCharsets.UTF_8.decode(text(in)).toString();
        if (value.length() > ServiceBlock.MAX_CHARACTERS) {
          throw new ProtocolException("it sent a change of " + value.length() + " characters");
        }
        Terms terms =
            in.hasRemaining() ? new Terms(line(in), in.getInt(), in.get() != 0) : Terms.NONE;
        known.put(item, new SharedChange(item, hasValue ? value : null, version, author, terms));
      }
    }
  }

  /** Null: a later version has defined its aspect. */
  private static @Nullable Item item(ByteBuffer in) {
    String site = line(in);
    String service = line(in);
    String real = line(in);
    String name = line(in);
    for (Aspect aspect : Aspect.values()) {
      if (aspect.name().equals(name)) {
        return new Item(site, service, real, aspect);
      }
    }
    return null;
  }

  private static ChangeVersion version(ByteBuffer in) throws ProtocolException {
    long millis = in.getLong();
    long origin = in.getLong();
    if (millis < 0 || millis > MAX_MILLIS) {
      throw new ProtocolException("it sent a change with the time " + millis);
    }
    Map<Long, Long> seen = new HashMap<>();
    for (int left = in.get() & 0xff; left > 0; left--) {
      seen.put(in.getLong(), in.getLong());
    }
    return new ChangeVersion(millis, origin, seen);
  }

  private static String line(ByteBuffer in) {
    return FrameReader.oneLine(text(in), FrameFormat.MAX_REASON);
  }

  private static ByteBuffer text(ByteBuffer in) {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    ByteBuffer text = in.slice(in.position(), length);
    in.position(in.position() + length);
    return text;
  }
}
