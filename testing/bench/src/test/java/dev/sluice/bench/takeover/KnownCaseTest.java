package dev.sluice.bench.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bench.takeover.Connection.Kind;
import dev.sluice.bench.takeover.Connection.Origin;
import dev.sluice.bench.takeover.MixedLoad.Ended;
import dev.sluice.bench.takeover.Tally.Failure;
import dev.sluice.bench.takeover.Tally.Outcome;
import dev.sluice.bench.takeover.Timeline.Condition;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The pairwise test accepts only what its page lists, and only under the page's conditions. */
class KnownCaseTest {
  private static final Service TCP = service("tcp");
  private static final Service UDP = service("udp");

  private final Timeline timeline = new Timeline();

  @Test
  void thePageListsExactlyTheseCases() throws IOException {
    Path page = Path.of(System.getProperty("sluice.root"), "docs/development/pairwise.md");
    String section = Files.readString(page).split("## Documented cases\n", -1)[1];
    assertThat(Pattern.compile("(?m)^\\| `(.*?)`").matcher(section).results().map(r -> r.group(1)))
        .containsExactlyElementsOf(
            Stream.of(KnownCase.values()).map(Selection::optionName).toList());
  }

  @Test
  void noTakeoverOrLossExplainsAFailedTcpRequest() {
    Stream.of(Condition.values())
        .filter(condition -> condition != Condition.SERVER_DOWN)
        .forEach(condition -> hold(condition, 0, 10, 20));
    for (Outcome outcome : Outcome.values()) {
      assertThat(judge(TCP, Origin.FTP_DATA, outcome, 1, 5, 15)).as("%s", outcome).isEmpty();
    }
  }

  @Test
  void aDeadServerExplainsOnlyTheConnectionsThatItHad() {
    hold(Condition.SERVER_DOWN, 1, 10, 20);
    assertThat(judge(TCP, Origin.NEW_PORT, Outcome.RESET, 1, 5, 10))
        .contains(KnownCase.CONNECTION_OF_A_DEAD_SERVER);
    assertThat(judge(TCP, Origin.NEW_PORT, Outcome.RESET, 2, 5, 10)).as("other server").isEmpty();
    assertThat(judge(TCP, Origin.NEW_PORT, Outcome.RESET, 0, 11, 12)).as("opened later").isEmpty();
    assertThat(judge(TCP, Origin.NEW_PORT, Outcome.RESET, 1, 5, 9)).as("failed before").isEmpty();
  }

  @Test
  void aDrainMovesClientsButNotTheirFtpTransfers() {
    hold(Condition.SERVER_DRAINED, 0, 10, 20);
    assertThat(judge(TCP, Origin.NEW_PORT, Outcome.OTHER_SERVER, 1, 9, 11))
        .contains(KnownCase.CLIENT_LEAVES_A_DRAINED_SERVER);
    assertThat(judge(TCP, Origin.FTP_DATA, Outcome.OTHER_SERVER, 1, 9, 11)).isEmpty();
  }

  @Test
  void datagramsMustArriveOnceTheVipHasMoved() {
    hold(Condition.VIPS_MOVE, 0, 10, 11);
    assertThat(judge(UDP, Origin.NEW_PORT, Outcome.TIMED_OUT, 1, 10, 12))
        .contains(KnownCase.DATAGRAM_WHILE_THE_VIP_MOVES);
    assertThat(judge(UDP, Origin.NEW_PORT, Outcome.TIMED_OUT, 1, 12, 14)).isEmpty();
    assertThat(judge(UDP, Origin.NEW_PORT, Outcome.OTHER_SERVER, 1, 5, 12)).as("old").isEmpty();
  }

  @Test
  void onlyACutOffDirectorMayMissTheEndOfAConnection() {
    hold(Condition.VIPS_MOVE, 0, 0, 30);
    hold(Condition.DIRECTOR_CUT_OFF, 0, 10, 20);
    assertThat(judgeEntry(15)).contains(KnownCase.ENTRY_OF_A_CUT_OFF_DIRECTOR);
    assertThat(judgeEntry(5)).isEmpty();
    assertThat(judgeEntry(25)).isEmpty();
  }

  private void hold(Condition condition, int server, int fromSeconds, int toSeconds) {
    timeline.begin(condition, server, nanos(fromSeconds));
    timeline
        .during(condition, nanos(toSeconds), nanos(toSeconds))
        .forEach(period -> period.toNanos = nanos(toSeconds));
  }

  private Optional<KnownCase> judge(
      Service service, Origin origin, Outcome outcome, int server, int opened, int failed) {
    Connection connection = connection(service, origin);
    return KnownCase.of(
        new Failure(outcome, "", connection, server, nanos(opened), nanos(opened), nanos(failed)),
        timeline);
  }

  private Optional<KnownCase> judgeEntry(int endedSeconds) {
    var ended = new Ended(connection(TCP, Origin.NEW_PORT), 1, false, 0, nanos(endedSeconds));
    return KnownCase.ofStaleEntry(ended, timeline);
  }

  private static Connection connection(Service service, Origin origin) {
    var from = new InetSocketAddress(service.features().family().client(1), 10_000);
    return new Connection(service, Kind.WAIT, origin, from, service.address(80));
  }

  private static Service service(String protocol) {
    var selection = new Selection(List.of(protocol, "servers-apart"));
    return new Series(1, Family.IPV4, null, List.of()).services(selection).getFirst();
  }

  private static long nanos(int seconds) {
    return seconds * 1000L * TrafficLoop.MILLISECOND;
  }
}
