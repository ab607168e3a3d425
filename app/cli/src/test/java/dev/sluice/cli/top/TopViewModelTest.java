package dev.sluice.cli.top;

import static dev.sluice.cli.top.Answers.DNS;
import static dev.sluice.cli.top.Answers.SECOND;
import static dev.sluice.cli.top.Answers.SHOP;
import static dev.sluice.cli.top.Answers.WEB;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.status.StatusReport.Service;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Keys, answers and time in; orders and the list out. */
class TopViewModelTest {
  private final TopViewModel top = new TopViewModel(Answers.reading(1, Answers.services(1)));

  private List<TopEffect> press(String... keys) {
    List<TopEffect> orders = List.of();
    for (String key : keys) {
      orders = top.on(new TopEvent.Pressed(new KeyPress(key)), 0);
    }
    return orders;
  }

  private void see(int number, List<Service> services, String... open) {
    DaemonStatusSample next = Answers.reading(number, services, open);
    assertThat(top.on(new TopEvent.Polled(next, 1), next.nanos())).isEmpty();
  }

  private List<String> lines() {
    return top.listing().visible().stream()
        .map(row -> row.key().server() == null ? row.key().service() : row.key().server())
        .toList();
  }

  private @Nullable String selected() {
    ScrollableServiceList.Row row = top.listing().selected();
    return row == null ? null : row.key().service();
  }

  @Test
  void troubleComesFirstThenLoad() {
    see(2, Answers.services(2));
    assertThat(lines()).containsExactly(WEB, DNS, SHOP);
    press("s");
    assertThat(lines()).as("by connections").containsExactly(DNS, WEB, SHOP);
    press("s", "s");
    assertThat(lines()).as("as configured").containsExactly(DNS, WEB, SHOP);
    press("s", "f");
    assertThat(lines()).containsExactly(WEB);
    press("f");
    assertThat(lines()).hasSize(3);
  }

  /** Nobody can read a list whose lines change places with each answer. */
  @Test
  void aLittleMoreLoadChangesNothing() {
    var services = new ArrayList<>(Answers.services(0));
    long[] load = {1_000, 0, 1_100};
    long[] sum = new long[3];
    for (int number = 1; number < 8; number++) {
      for (int i = 0; i < 3; i++) {
        sum[i] += load[i] + (number % 2 == i % 2 ? 300 : 0);
        Service s = services.get(i);
        services.set(
            i, Answers.service(s.vip(), s.port(), s.protocol(), s.scheduler(), "up", sum[i]));
      }
      see(number + 1, services);
      if (number > 2) {
        assertThat(lines()).containsExactly(SHOP, DNS, WEB);
      }
    }
    load[0] = 5_000;
    sum[0] += load[0];
    services.set(0, Answers.service("192.0.2.53", 53, "udp", "rr", "up", sum[0]));
    see(9, services);
    assertThat(lines()).startsWith(DNS);
  }

  @Test
  void theSelectedLineStaysSelected() {
    see(2, Answers.services(2));
    assertThat(selected()).as("nothing, so that trouble is seen at once").isNull();
    press("j", "j");
    assertThat(selected()).isEqualTo(DNS);
    var services = new ArrayList<>(Answers.services(3));
    services.set(2, Answers.service("192.0.2.20", 80, "tcp", "wlc", "down", 600));
    see(3, services);
    assertThat(lines()).containsExactly(SHOP, WEB, DNS);
    assertThat(selected()).isEqualTo(DNS);
    services.removeFirst();
    see(4, services);
    assertThat(selected()).as("its neighbour").isEqualTo(WEB);
    press("Esc");
    assertThat(selected()).isNull();
  }

  @Test
  void aServiceOpensToItsServers() {
    assertThat(press("j", "Enter")).containsExactly(new TopEffect.Poll(List.of(WEB)));
    see(2, Answers.services(2), WEB);
    assertThat(lines())
        .containsExactly(WEB, "10.1.0.11:443", "10.1.0.12:443", "10.1.0.13:443", DNS, SHOP);
    press("j", "Enter");
    assertThat(lines()).containsExactly(WEB, DNS, SHOP);
    assertThat(selected()).isEqualTo(WEB);
  }

  @Test
  void theFilterKnowsServersToo() {
    press("/", "1", "0", ".", "1", ".", "0", ".", "1", "3");
    assertThat(lines()).containsExactly(WEB);
    press("Backspace", "Backspace", "5", "Enter");
    assertThat(lines()).containsExactly(DNS);
    press("/", "x", "Esc");
    assertThat(lines()).as("as it was").containsExactly(DNS);
    press("Esc");
    assertThat(lines()).hasSize(3);
  }

  @Test
  void aDrainIsAskedAboutFirst() {
    press("j", "Enter");
    see(2, Answers.services(2), WEB);
    var drain = ServiceChange.of(Operation.DRAIN, null, "10.1.0.11:443");
    assertThat(press("j", "d")).containsExactly(new TopEffect.DryRun(drain));
    var answer = new ServiceChangesAnswer(42, true, null, false, List.of("it is drained"), null);
    List<TopEffect> _ = top.on(new TopEvent.DryRunCompleted(drain, answer), 0);
    assertThat(top.mode())
        .isEqualTo(
            new TopInputMode.Confirming(
                drain, "! no server is left for new clients of " + WEB + "\nit is drained", 42));
    assertThat(press("d")).isEmpty();
    assertThat(press("n")).isEmpty();
    List<TopEffect> _ = top.on(new TopEvent.DryRunCompleted(drain, answer), 0);
    assertThat(press("y")).containsExactly(new TopEffect.Apply(drain, 42));
    assertThat(top.on(new TopEvent.Applied(answer), 0))
        .containsExactly(new TopEffect.Poll(List.of(WEB)));
    assertThat(top.message()).isEqualTo("done: it is drained");

    assertThat(press("j", "d"))
        .as("the next server is drained already")
        .containsExactly(
            new TopEffect.DryRun(ServiceChange.of(Operation.UNDRAIN, null, "10.1.0.12:443")));
    assertThat(press("g", "d"))
        .containsExactly(new TopEffect.DryRun(ServiceChange.of(Operation.DRAIN, WEB, null)));
  }

  @Test
  void aRefusalIsSaid() {
    var drain = ServiceChange.of(Operation.DRAIN, null, "10.1.0.11:443");
    var refused = new ServiceChangesAnswer(42, true, "it cannot be", false, List.of(), null);
    List<TopEffect> _ = top.on(new TopEvent.DryRunCompleted(drain, refused), 0);
    assertThat(top.message()).isEqualTo("it cannot be");
    assertThat(top.mode()).isEqualTo(new TopInputMode.Browsing());
  }

  @Test
  void whyHasAPage() {
    assertThat(press("j", "y")).containsExactly(new TopEffect.Explain("service", WEB));
    List<TopEffect> _ = top.on(new TopEvent.Explained("why", "because\n".repeat(100)), 0);
    press("PgDn", "j", "G", "k");
    assertThat(((TopInputMode.Paging) top.mode()).first())
        .isEqualTo(101 - TopScreenRenderer.pageLines(24) - 1);
    press("Esc");
    assertThat(top.mode()).isEqualTo(new TopInputMode.Browsing());
  }

  /** A large configuration takes the daemon longer to tell of, and is asked for less often. */
  @Test
  void theDaemonIsAskedSparingly() {
    DaemonStatusSample next = Answers.reading(2, Answers.services(2));
    long now = next.nanos();
    List<TopEffect> _ = top.on(new TopEvent.Polled(next, SECOND / 5), now);
    assertThat(top.on(new TopEvent.Tick(), now + 2 * SECOND)).isEmpty();
    assertThat(top.on(new TopEvent.Tick(), now + 3 * SECOND)).hasSize(1);
    assertThat(top.on(new TopEvent.Tick(), now + 9 * SECOND)).as("one at a time").isEmpty();
    assertThat(top.isStale(now + 9 * SECOND)).isTrue();
  }

  @Test
  void quitKeysExit() {
    assertThat(press("q")).containsExactly(new TopEffect.Quit());
    assertThat(press("/", "q")).as("a letter of the filter").isEmpty();
    assertThat(press("Ctrl-C")).containsExactly(new TopEffect.Quit());
    assertThat(press("Esc", "?", "q")).containsExactly(new TopEffect.Quit());
    assertThat(press("")).as("the terminal is gone").containsExactly(new TopEffect.Quit());
  }
}
