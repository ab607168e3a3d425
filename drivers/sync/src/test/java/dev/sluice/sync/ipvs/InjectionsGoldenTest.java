package dev.sluice.sync.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.LenientJson;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ipvs.SyncEntry.Endpoint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Odd messages, one after the other to one backup: after each we have the connections that the
 * kernel had.
 */
@Tag("golden")
class InjectionsGoldenTest {
  /** The recording took some seconds, in which entries aged. */
  private static final int AGED = 20;

  private final Map<List<Object>, SyncedConnection> table = new HashMap<>();

  @TestFactory
  Stream<DynamicTest> verdicts() {
    var here = SyncRecordings.services();
    return SyncRecordings.read("sync-injections.jsonl").stream()
        .map(recording ->
            DynamicTest.dynamicTest(
                recording.get("label").text(),
                () -> {
                  var conversion = new IpvsSyncEntryConverter(here, _ -> {});
                  IpvsSyncMessageReader.read(
                          SyncRecordings.message(recording.get("payload_hex")), 7)
                      .entries()
                      .forEach(entry -> enter(conversion.toConnection(entry)));
                  compare(conversion, recording.get("backup_ip_vs_conn_sync_after").items());
                }));
  }

  private void enter(@Nullable SyncedConnection received) {
    SyncedConnection c = Objects.requireNonNull(received);
    table.put(List.of(c.server().service(), c.clientHigh(), c.clientLow(), c.clientPort()), c);
  }

  /** Lines are {@code TCP C0000201 1389 0A090909 0050 0A02000B 0050 ESTABLISHED SYNC 899}. */
  private void compare(IpvsSyncEntryConverter conversion, List<LenientJson> lines) {
    var expected = new HashMap<String, Integer>();
    for (LenientJson line : lines) {
      List<String> words = new ArrayList<>(List.of(line.text().split(" +", -1)));
      expected.put(String.join(" ", words.subList(0, 8)), Integer.parseInt(words.getLast()));
    }
    var found = new HashMap<String, Integer>();
    for (SyncedConnection c : table.values()) {
      SyncEntry entry = Objects.requireNonNull(conversion.toEntry(c));
      found.put(
          c.server().service().protocol()
              + place(entry.client())
              + place(entry.virtual())
              + place(entry.server())
              + " "
              + c.state().displayName(),
          entry.timeoutSeconds());
    }
    assertThat(found).containsOnlyKeys(expected.keySet());
    expected.forEach((line, left) ->
        assertThat(found.getOrDefault(line, 0)).as(line).isBetween(left, left + AGED));
  }

  private static String place(Endpoint place) {
    return " "
        + HexFormat.of().withUpperCase().formatHex(place.address().getAddress())
        + String.format(Locale.ROOT, " %04X", place.port());
  }
}
