package dev.sluice.sync.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ParsedServiceBlock;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SharedChangesReport;
import dev.sluice.sync.SiteDrainCommands;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ChangeFramesTest {
  private static final Item BLOCK = new Item("north", "192.0.2.10:80/tcp", "", Aspect.PRESENCE);
  private static final Item DRAIN =
      new Item(Item.ANY, BLOCK.service(), "192.0.2.21:80", Aspect.ADMIN);

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final FrameWriter writer = new FrameWriter(bytes);
  private final List<SyncMessage> sent = new ArrayList<>();

  /** Returns the bytes that it took. */
  private int send(SharedChangesReport changes) throws IOException {
    int before = bytes.size();
    SiteDrainCommands orders =
        SiteDrainCommands.NONE.with("north", true, 7, 1).with("north", false, -8, 1);
    sent.add(
        new SyncMessage.Summary(
            new DirectorSummary(
                "a",
                false,
                false,
                DirectorSummary.SyncDaemon.UNKNOWN,
                List.of(),
                Set.of(),
                null,
                null,
                orders,
                null,
                null,
                null,
                null,
                null,
                changes,
                ClientArrivalReport.NONE,
                List.of(),
                List.of(),
                null)));
    writer.write(sent.getLast());
    writer.flush();
    return bytes.size() - before;
  }

  @Test
  void onlyWhatHasChangedIsSentAgain() throws IOException {
    String longest = "\u20ac".repeat(ParsedServiceBlock.MAX_CHARACTERS);
    SharedChangeSet set =
        SharedChangeSet.EMPTY.with(Map.of(BLOCK, longest, DRAIN, "drain"), "ann", 1, 5);
    send(
        new SharedChangesReport(
            true,
            set,
            Map.of(DRAIN, SharedChangesReport.REASON_NOT_CONFIGURED),
            "no memory",
            true));
    set = set.with(Collections.singletonMap(DRAIN.withService(Item.ANY), null), "bob", -2, 1);
    assertThat(send(new SharedChangesReport(true, set, Map.of(), "", true))).isLessThan(400);
    send(new SharedChangesReport(true, set, Map.of(), "", true));
    send(SharedChangesReport.OFF);
    assertThat(CodecTest.read(new ByteArrayInputStream(bytes.toByteArray()))).isEqualTo(sent);
  }

  @Test
  void termsArrive() throws IOException {
    var terms = new SharedChange.Terms("web1", 2, false, true);
    SharedChangeSet set =
        SharedChangeSet.EMPTY.with(Map.of(DRAIN, "drain"), Map.of(DRAIN, terms), "ann", -1, 5);
    send(new SharedChangesReport(true, set, Map.of(), "", true));
    send(
        new SharedChangesReport(
            true,
            set.merged(List.of(set.effectiveChange(DRAIN).toSetAsideTombstone())),
            Map.of(),
            "",
            true));

    assertThat(CodecTest.read(new ByteArrayInputStream(bytes.toByteArray())))
        .isEqualTo(sent)
        .doesNotHaveDuplicates();
  }

  @Test
  void blocksOfClientsArriveAndSoDoesThatAPeerKnowsNone() throws IOException {
    var clients = new Item(Item.ANY, Item.ANY, "2001:db8::/64", Aspect.BLOCK);
    SharedChangeSet set =
        SharedChangeSet.EMPTY.with(Map.of(clients, SharedChange.FOREVER), "ann", 1, 5);
    send(new SharedChangesReport(true, set, Map.of(), "", true));

    assertThat(CodecTest.read(new ByteArrayInputStream(bytes.toByteArray()))).isEqualTo(sent);
  }

  @Test
  void damagedFramesAreRefusedWithoutACrash() throws IOException {
    SharedChangeSet set =
        SharedChangeSet.EMPTY.with(Map.of(BLOCK, "removed", DRAIN, "drain"), "ann", 1, 5);
    send(new SharedChangesReport(true, set, Map.of(DRAIN, "why"), "", true));
    var random = new Random(1);
    int refused = 0;
    for (int i = 0; i < 5_000; i++) {
      byte[] damaged = bytes.toByteArray();
      damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
      var reader = new FrameReader();
      reader.fill(new ByteArrayInputStream(damaged));
      try {
        SyncMessage _ = reader.next();
      } catch (ProtocolException _) {
        refused++;
      }
    }
    assertThat(refused).isPositive();
  }
}
