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
 * Reads and writes the BPF map that gives the SIP Call-ID and the client for a persistence
 * template.
 *
 * <p>With SIP persistence, a template binds a Call-ID to a real server, but the template's key has
 * only a hash of the Call-ID. Connection listings, connection sync and the expiry of templates find
 * the original values here. The map evicts its oldest entries first, so a call may be missing. Each
 * access is a system call, and any thread may make it.
 */
public final class SipCallTable {
  private final BpfMap map;

  public SipCallTable(BpfMap map) {
    this.map = map;
  }

  /**
   * A SIP call.
   *
   * @param client the client's address, cut to the prefix that the service's persistence uses
   * @param id the Call-ID
   */
  public record Call(InetAddress client, String id) {}

  public Optional<Call> find(long templateKey, int family) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocateFrom(JAVA_LONG, templateKey);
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
   * Stores the client and the Call-ID of a template.
   *
   * @param clientFirstHalf the first eight bytes of the client's address as a little-endian number,
   *     without the hash of the Call-ID mixed in
   * @param clientSecondHalf the remaining eight bytes
   */
  public void put(long templateKey, long clientFirstHalf, long clientSecondHalf, String id) {
    byte[] text = id.getBytes(StandardCharsets.US_ASCII);
    int bytes = Math.min(text.length, Layout.MAX_CALL_ID_BYTES);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocateFrom(JAVA_LONG, templateKey);
      MemorySegment value = arena.allocate(Layout.SipCallId.SIZE, Long.BYTES);
      value.set(JAVA_LONG, Layout.SipCallId.CLIENT, clientFirstHalf);
      value.set(JAVA_LONG, Layout.SipCallId.CLIENT + Long.BYTES, clientSecondHalf);
      value.set(JAVA_INT, Layout.SipCallId.BYTES, bytes);
      MemorySegment.copy(text, 0, value, JAVA_BYTE, Layout.SipCallId.ID, bytes);
      map.update(key, value);
    }
  }

  /**
   * Returns the hash of a Call-ID that goes into its template's key, like {@code sip_hash_call_id}
   * of sip.h.
   */
  public static long hash(String id, long seed) {
    // FNV-1a with the 64-bit FNV prime, followed by two rounds that mix the bits.
    long hash = seed;
    for (byte b : id.getBytes(StandardCharsets.US_ASCII)) {
      hash = (hash ^ b) * 0x100000001b3L;
    }
    hash *= Layout.SERVICE_HASH;
    hash ^= hash >>> 32;
    hash *= Layout.SECOND_HASH;
    hash ^= hash >>> 32;
    return hash | 1;
  }
}
