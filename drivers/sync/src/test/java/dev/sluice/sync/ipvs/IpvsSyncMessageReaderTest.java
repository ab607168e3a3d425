package dev.sluice.sync.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.ipvs.SyncEntry.Endpoint;
import dev.sluice.sync.ipvs.SyncEntry.Offsets;
import dev.sluice.sync.ipvs.SyncEntry.Persistence;
import dev.sluice.sync.ipvs.SyncEntry.Sequence;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Rules of IPVS's receiver that the recordings do not show. */
class IpvsSyncMessageReaderTest {
  private static final int SECOND =
      IpvsSyncMessageReader.HEADER_BYTES + IpvsSyncMessageReader.IPV4_ENTRY_BYTES;

  private static SyncEntry entry(int port) {
    return entry(port, "192.0.2.1", null, null);
  }

  private static SyncEntry entry(
      int port, String client, @Nullable Sequence sequence, @Nullable Persistence persistence) {
    boolean ipv6 = client.contains(":");
    return new SyncEntry(
        6,
        sequence == null ? 0 : SyncEntry.SEQUENCE,
        1,
        new Endpoint(InetAddress.ofLiteral(client), port),
        new Endpoint(InetAddress.ofLiteral(ipv6 ? "2001:db8::9" : "10.9.9.9"), 80),
        new Endpoint(InetAddress.ofLiteral(ipv6 ? "2001:db8::1" : "10.2.0.11"), 80),
        0xffffffffL,
        900,
        sequence,
        persistence);
  }

  private static ByteBuffer message(SyncEntry... entries) {
    ByteBuffer buffer = ByteBuffer.allocate(1472);
    var writer = new IpvsSyncMessageWriter(buffer, 7);
    for (SyncEntry entry : entries) {
      assertThat(writer.add(entry)).isTrue();
    }
    return buffer.slice(0, writer.finish());
  }

  private static void expect(
      ByteBuffer message, List<SyncEntry> entries, SyncDropReason... refusals) {
    IpvsSyncMessageReader.Message read = IpvsSyncMessageReader.read(message, 7);
    assertThat(read.entries()).isEqualTo(entries);
    assertThat(read.dropReasons()).containsExactly(refusals);
  }

  @Test
  void whatIsWrittenIsRead() {
    SyncEntry offsets =
        entry(1, "192.0.2.1", new Sequence(new Offsets(1, -2, 3), new Offsets(4, 5, -6)), null);
    // 19 bytes of options: the next entry begins after a filler.
    SyncEntry call = entry(2, "2001:db8::ffff", null, new Persistence("sip", "a84b4c76e\u00ff"));
    expect(message(offsets, call, entry(3)), List.of(offsets, call, entry(3)));
  }

  @Test
  void aBrokenEntryEndsAMessage() {
    for (int place : new int[] {SECOND, SECOND + 2, SECOND + 3}) {
      ByteBuffer message = message(entry(1), entry(2), entry(3));
      // The entry's type, version and length.
      message.put(place, (byte) (place == SECOND + 3 ? 35 : 0x12));
      expect(message, List.of(entry(1)), SyncDropReason.BROKEN);
    }
    ByteBuffer more = message(entry(1));
    more.put(4, (byte) 2);
    expect(more, List.of(entry(1)), SyncDropReason.BROKEN);
  }

  @Test
  void aBrokenOptionEndsAMessage() {
    SyncEntry call = entry(2, "192.0.2.1", null, new Persistence("sip", "call"));
    int option = SECOND + IpvsSyncMessageReader.IPV4_ENTRY_BYTES;
    // Without a length, beyond the entry, the same twice.
    for (int[] change : new int[][] {{option + 1, 0}, {option + 1, 40}, {option + 6, 2}}) {
      ByteBuffer message = message(entry(1), call, entry(3));
      message.put(change[0], (byte) change[1]);
      expect(message, List.of(entry(1)), SyncDropReason.BROKEN);
    }
  }

  @Test
  void whatCannotBeUsedIsLeftOut() {
    check(SECOND + 1, 47, SyncDropReason.PROTOCOL);
    check(SECOND + 1, 17, SyncDropReason.STATE);
    check(SECOND + 9, 11, SyncDropReason.STATE);
    check(SECOND + 7, 5, SyncDropReason.METHOD);
    check(SECOND + 6, 0x20, SyncDropReason.ONE_PACKET);
  }

  private static void check(int place, int value, SyncDropReason refusal) {
    ByteBuffer message = message(entry(1), entry(2), entry(3));
    message.put(place, (byte) value);
    expect(message, List.of(entry(1), entry(3)), refusal);
  }

  @Test
  void callsNeedTheirEngine() {
    ByteBuffer message =
        message(entry(1, "192.0.2.1", null, new Persistence("sip", "call")), entry(2));
    // The engine's name becomes an option that may be ignored.
    message.put(
        IpvsSyncMessageReader.HEADER_BYTES + IpvsSyncMessageReader.IPV4_ENTRY_BYTES + 6,
        (byte) 0x49);
    expect(message, List.of(entry(2)), SyncDropReason.PERSISTENCE);
  }

  @Test
  void aBackupWithoutAnIdTakesEveryMessage() {
    assertThat(IpvsSyncMessageReader.read(message(entry(1)), 0).entries())
        .containsExactly(entry(1));
    assertThat(IpvsSyncMessageReader.read(message(entry(1)), 8).dropReasons())
        .containsExactly(SyncDropReason.SYNC_ID);
  }

  @Test
  void sequenceDataOfVersion0IsPassedOver() {
    ByteBuffer message = ByteBuffer.allocate(4 + 24 + 24 + 24);
    message.put((byte) 2).put((byte) 7).putShort((short) message.capacity());
    for (int i = 0; i < 2; i++) {
      message.put((byte) 0).put((byte) 6).putShort((short) (5000 + i));
      message.putShort((short) 80).putShort((short) 80);
      message.putInt(0xc0000201).putInt(0x0a090909).putInt(0x0a02000b);
      message.putShort((short) (i == 0 ? 0x200 : 0)).putShort((short) 1);
      message.position(message.position() + (i == 0 ? 24 : 0));
    }
    IpvsSyncMessageReader.Message read = IpvsSyncMessageReader.read(message.flip(), 7);
    assertThat(read.dropReasons()).isEmpty();
    assertThat(read.entries()).extracting(e -> e.client().port()).containsExactly(5000, 5001);
  }

  /** No datagram, however odd, makes it throw, or find more than there is. */
  @Test
  void fuzz() {
    fuzz(20_261_220L);
    fuzz(Long.getLong("sluice.seed", 1_000_000));
  }

  private static void fuzz(long seed) {
    Random random = new Random(seed);
    var conversion = new IpvsSyncEntryConverter(SyncRecordings.services(), _ -> {});
    ByteBuffer good =
        message(
            entry(1),
            entry(2, "2001:db8::1", null, new Persistence("sip", "call")),
            entry(3, "192.0.2.1", new Sequence(new Offsets(1, 2, 3), new Offsets(4, 5, 6)), null),
            entry(4));
    for (int i = 0; i < 100_000; i++) {
      byte[] bytes = new byte[random.nextInt(4) == 0 ? random.nextInt(300) : good.limit()];
      good.get(0, bytes, 0, Math.min(bytes.length, good.limit()));
      for (int flips = random.nextInt(8); flips > 0 && bytes.length > 0; flips--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      ByteBuffer message = ByteBuffer.wrap(bytes);
      if (bytes.length >= 4 && random.nextInt(8) > 0) {
        message.putShort(2, (short) bytes.length);
      }
      IpvsSyncMessageReader.Message read = IpvsSyncMessageReader.read(message, 0);
      assertThat(read.entries().size() * IpvsSyncMessageReader.V0_ENTRY_BYTES)
          .as("seed %d, message %d", seed, i)
          .isLessThanOrEqualTo(bytes.length);
      read.entries().forEach(conversion::toConnection);
    }
  }
}
