package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.bpf.BpfMap;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Finds the SIP call that a persistence template stands for: the template's own key has only a hash
 * of it. The programs drop the oldest first, so a call may be missing.
 */
public final class SipCalls {
  private final BpfMap map;

  public SipCalls(BpfMap map) {
    this.map = map;
  }

  /**
   * A call.
   *
   * @param client as far as the service's persistence looks at it
   * @param id the Call-ID
   */
  public record Call(InetAddress client, String id) {}

  public Optional<Call> of(long template, int family) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocateFrom(JAVA_LONG, template);
      MemorySegment value = arena.allocate(Layout.SipCallId.SIZE, Long.BYTES);
      if (!map.lookup(key, value)) {
        return Optional.empty();
      }
      int bytes =
          Math.clamp(value.get(JAVA_INT, Layout.SipCallId.BYTES), 0, Layout.MAX_CALL_ID_BYTES);
      byte[] id = value.asSlice(Layout.SipCallId.ID, bytes).toArray(JAVA_BYTE);
      return Optional.of(
          new Call(
              AddressBytes.read(value, Layout.SipCallId.CLIENT, family),
              new String(id, StandardCharsets.US_ASCII)));
    }
  }

  /**
   * Notes whom a template stands for.
   *
   * @param client the address's first eight bytes as in memory, without the call
   * @param clientRest the others
   */
  public void put(long template, long client, long clientRest, String id) {
    byte[] text = id.getBytes(StandardCharsets.US_ASCII);
    int bytes = Math.min(text.length, Layout.MAX_CALL_ID_BYTES);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocateFrom(JAVA_LONG, template);
      MemorySegment value = arena.allocate(Layout.SipCallId.SIZE, Long.BYTES);
      value.set(JAVA_LONG, Layout.SipCallId.CLIENT, client);
      value.set(JAVA_LONG, Layout.SipCallId.CLIENT + Long.BYTES, clientRest);
      value.set(JAVA_INT, Layout.SipCallId.BYTES, bytes);
      MemorySegment.copy(text, 0, value, JAVA_BYTE, Layout.SipCallId.ID, bytes);
      map.update(key, value);
    }
  }

  /**
   * The hash of a Call-ID that is part of its template's key: {@code sip_hash_call_id} of sip.h.
   */
  public static long hash(String id, long seed) {
    long hash = seed;
    for (byte letter : id.getBytes(StandardCharsets.US_ASCII)) {
      hash = (hash ^ letter) * 0x100000001b3L;
    }
    hash *= Layout.SERVICE_HASH;
    hash ^= hash >>> 32;
    hash *= Layout.SECOND_HASH;
    hash ^= hash >>> 32;
    return hash | 1;
  }
}
