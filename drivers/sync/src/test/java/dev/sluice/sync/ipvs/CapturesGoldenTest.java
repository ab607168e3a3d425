package dev.sluice.sync.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.LenientJson;
import dev.sluice.lvs.connection.SyncedConnection;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Messages of the kernel's master: we understand them, and send the same for the same connections.
 */
@Tag("golden")
class CapturesGoldenTest {
  /** Flag of connections that the kernel's connection tracking knows; ours has none. */
  private static final int TRACKED = 0x10000;

  @TestFactory
  Stream<DynamicTest> messages() {
    return SyncRecordings.read("sync-captures.jsonl").stream()
        .filter(recording -> !recording.get("frames").items().isEmpty())
        .map(recording ->
            DynamicTest.dynamicTest(
                recording.get("id").text(),
                () -> recording.get("frames").items().forEach(CapturesGoldenTest::replay)));
  }

  private static void replay(LenientJson frame) {
    ByteBuffer message = SyncRecordings.message(frame.get("payload_hex"));
    List<LenientJson> decoded = frame.get("decoded").items();
    int version = decoded.getFirst().text().startsWith("v0") ? 0 : 1;
    IpvsSyncMessageReader.Message read = IpvsSyncMessageReader.read(message, 7);
    assertThat(read.dropReasons()).isEmpty();
    assertThat(read.entries().stream().map(e -> SyncRecordings.text(e, version)))
        .isEqualTo(decoded.stream().skip(1).map(SyncRecordings::recorded).toList());
    if (version == 1) {
      assertThat(written(read.entries(), 1472)).containsExactly(hex(message));
      tellsTheSame(read.entries());
    }
  }

  /** Converts entries to connections of our plane, and back. */
  private static void tellsTheSame(List<SyncEntry> entries) {
    List<SyncDropReason> refusals = new ArrayList<>();
    var conversion = new IpvsSyncEntryConverter(SyncRecordings.services(), refusals::add);
    List<SyncedConnection> connections =
        entries.stream().map(conversion::toConnection).filter(Objects::nonNull).toList();
    assertThat(connections).hasSameSizeAs(entries);
    assertThat(refusals).isEmpty();
    // With direct routing and tunnels a connection by firewall mark does not know its destination.
    List<SyncEntry> sent = connections.stream().map(conversion::toEntry).toList();
    assertThat(refusals).isEmpty();
    Predicate<SyncEntry> complete = e -> e.mark() == 0 || e.isTemplate();
    List<SyncEntry> expected =
        entries.stream().filter(complete).map(CapturesGoldenTest::untracked).toList();
    assertThat(written(sent.stream().filter(complete).toList(), 1472))
        .isEqualTo(written(expected, 1472));
    assertThat(sent.stream().map(SyncEntry::client))
        .isEqualTo(entries.stream().map(SyncEntry::client).toList());
  }

  private static SyncEntry untracked(SyncEntry e) {
    return new SyncEntry(
        e.protocol(),
        e.flags() & ~TRACKED,
        e.state(),
        e.client(),
        e.virtual(),
        e.server(),
        e.mark(),
        e.timeoutSeconds(),
        e.sequence(),
        e.persistence());
  }

  /** Messages of id 7, in hexadecimal. */
  private static List<String> written(List<SyncEntry> entries, int longest) {
    var messages = new ArrayList<String>();
    ByteBuffer buffer = ByteBuffer.allocate(longest);
    var writer = new IpvsSyncMessageWriter(buffer, 7);
    for (SyncEntry entry : entries) {
      if (!writer.add(entry)) {
        messages.add(hex(buffer.slice(0, writer.finish())));
        writer.clear();
        assertThat(writer.add(entry)).isTrue();
      }
    }
    if (writer.entryCount() > 0) {
      messages.add(hex(buffer.slice(0, writer.finish())));
    }
    return messages;
  }

  private static String hex(ByteBuffer message) {
    byte[] bytes = new byte[message.limit()];
    message.get(0, bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /** Ninety entries of the same length: as many fit into a message as with the kernel. */
  @TestFactory
  Stream<DynamicTest> lengths() {
    return SyncRecordings.read("sync-captures.jsonl").stream()
        .filter(recording -> !recording.get("sizes").items().isEmpty())
        .map(recording ->
            DynamicTest.dynamicTest(
                recording.get("id").text(),
                () -> {
                  List<Long> lengths =
                      recording.get("sizes").items().stream()
                          .map(size -> size.items().getFirst().number())
                          .toList();
                  int entries =
                      recording.get("sizes").items().stream()
                          .mapToInt(size -> (int) size.items().getLast().number())
                          .sum();
                  SyncEntry one = first();
                  List<SyncEntry> all = IntStream.range(0, entries).mapToObj(_ -> one).toList();
                  assertThat(written(all, 1472).stream().map(m -> m.length() / 2L))
                      .isEqualTo(lengths);
                }));
  }

  private static SyncEntry first() {
    LenientJson frame =
        SyncRecordings.read("sync-captures.jsonl").getFirst().get("frames").items().getFirst();
    return IpvsSyncMessageReader.read(SyncRecordings.message(frame.get("payload_hex")), 0)
        .entries()
        .getFirst();
  }
}
