package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.machine.TrackerReading;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A daemon that starts where a killed one was MASTER. */
@Tag("netns")
class RestartNetnsTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  private static String conf(String interval, int priority, String more) {
    return """
    vrrp_instance VI_1 {
      interface eth0
      virtual_router_id 51
      version 3
      priority %d
      advert_int %s
      virtual_ipaddress {
        10.77.0.100/24
      }
      %s
    }
    """
        .formatted(priority, interval, more);
  }

  private static String tracking(String line) {
    return "vrrp_script chk {\n script /bin/true\n }\n"
        + conf("0.2", 90, "track_script {\n " + line + "\n }");
  }

  private static boolean resumed(TestRouter one) {
    return one.events.stream().anyMatch(event -> event instanceof VrrpEvent.Resumed);
  }

  /** Late, it starts as BACKUP; nobody else has the address while it waits for plane or script. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLoneRouterThatWaitsKeepsItsAddress(boolean plane) {
    String now = plane ? conf("0.2", 150, "") : tracking("chk");
    try (TestNet net = new TestNet()) {
      String host = net.host(1);
      try (KilledDriver killed = new KilledDriver(host).spoke(now, 150, Duration.ofMillis(-1));
          TestRouter one = new TestRouter(host, killed.file)) {
        if (plane) {
          one.driver.setHolds(
              new VrrpTakeoverHolds(
                  new TrackerReading.Pending(), "being loaded", Duration.ZERO, Map.of()));
        }
        one.applyWithServices(now);
        // Longer than two elections, of 0.8 s and a second to spare each.
        long until = System.nanoTime() + Duration.ofSeconds(4).toNanos();
        TestNet.await(
            "it is there all the time",
            () -> {
              assertThat(one.has("10.77.0.100")).isTrue();
              return System.nanoTime() > until;
            },
            () -> "");
        assertThat(one.state()).isEqualTo(plane ? VrrpState.BACKUP : VrrpState.INIT);
        one.driver.setHolds(
            new VrrpTakeoverHolds(new TrackerReading.Up(), "", Duration.ZERO, Map.of()));
        one.driver.onScriptResult("chk", true, "");
        one.await(VrrpState.MASTER);
        assertThat(one.events).noneMatch(event -> event instanceof VrrpEvent.AddressRemoved);
      }
    }
  }

  /** While it waits it hears who has taken over. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRouterThatAdvertisesMeanwhileIsTheOnlyAddressOwner(boolean plane) {
    String now = plane ? conf("0.2", 150, "") : tracking("chk");
    try (TestNet net = new TestNet()) {
      String host = net.host(1);
      try (KilledDriver killed = new KilledDriver(host).spoke(now, 150, Duration.ofMillis(-1));
          TestRouter one = new TestRouter(host, killed.file);
          TestRouter two = new TestRouter(net.host(2))) {
        if (plane) {
          one.driver.setHolds(
              new VrrpTakeoverHolds(
                  new TrackerReading.Pending(), "being loaded", Duration.ZERO, Map.of()));
        }
        one.applyWithServices(now);
        assertThat(one.has("10.77.0.100")).isTrue();
        two.apply(conf("0.2", 50, ""));
        two.await(VrrpState.MASTER);
        TestNet.await("its address to go", () -> !one.has("10.77.0.100"), () -> one.events);
        assertThat(one.state()).isEqualTo(plane ? VrrpState.BACKUP : VrrpState.INIT);
      }
    }
  }

  /** That of before the restart must not outlive what it waits for. */
  @Test
  void withoutTheScriptThePriorityIsTheFiles() {
    String plain = conf("0.2", 90, "");
    try (TestNet net = new TestNet()) {
      String host = net.host(1);
      try (KilledDriver killed = new KilledDriver(host).spoke(plain, 150, LONG);
          TestRouter one = new TestRouter(host, killed.file)) {
        one.apply(tracking("chk weight 20"));
        assertThat(one.instance().effectivePriority()).isEqualTo(150);
        one.apply(plain);
        assertThat(one.instance().effectivePriority()).isEqualTo(90);
        assertThat(one.state()).isEqualTo(VrrpState.MASTER);
      }
    }
  }

  /** After a reload, and wherever its peers stand in the file. */
  @Test
  void whatOthersSeeOfItMayHaveChangedBefore() {
    String three = conf("0.2", 150, "");
    String two = conf("1", 150, "").replace("version 3", "version 2");
    String peer = conf("0.2", 150, "unicast_peer {\n 10.77.0.2\n }");
    String peers = conf("0.2", 150, "unicast_peer {\n 10.77.0.2\n 10.77.0.3\n }");
    String reordered = conf("0.2", 150, "unicast_peer {\n 10.77.0.3\n 10.77.0.2\n }");
    try (TestNet net = new TestNet()) {
      String host = net.host(1);
      try (KilledDriver killed = new KilledDriver(host);
          TestRouter one = new TestRouter(host, killed.file)) {
        for (List<String> reload : List.of(List.of(three, two), List.of(peer, peers))) {
          one.apply(reload.getFirst());
          one.await(VrrpState.MASTER);
          one.apply(reload.getLast());
          killed.awaitLast(reload.getLast(), true);
          killed.awaitLast(reload.getFirst(), false);
        }
        assertThat(killed.last(reordered)).isNotNull();
      }
    }
  }

  /** Else a peer would take its adverts for replays, or for broken ones. */
  @Test
  void wireStateSurvivesARestart() {
    String sealed =
        conf("1", 150, "authentication {\n auth_type AH\n auth_pass s3cret12\n }")
            .replace("version 3", "version 2");
    String old = conf("1", 150, "unicast_peer {\n 10.77.0.2\n }");
    for (String now : List.of(sealed, old)) {
      try (TestNet net = new TestNet()) {
        String host = net.host(1);
        long wire = now.equals(sealed) ? 5_000 : 1L << 32;
        try (KilledDriver killed = new KilledDriver(host).spoke(now, 150, LONG, wire);
            TestRouter one = new TestRouter(host, killed.file)) {
          one.apply(now);
          assertThat(resumed(one)).isTrue();
          if (now.equals(sealed)) {
            // Adverts are noted by a thread of its own, which may come a little later.
            TestNet.await(
                "a note with a later number than " + wire,
                () -> Objects.requireNonNull(killed.last(now)).resumeState() > wire,
                () -> "");
          } else {
            assertThat(Objects.requireNonNull(killed.last(now)).resumeState()).isEqualTo(wire);
          }
        }
      }
    }
  }

  @Test
  void aMasterWhoseAddressIsGoneStartsAsBackup() {
    String now = conf("10", 150, "");
    try (TestNet net = new TestNet()) {
      String host = net.host(1);
      try (KilledDriver killed = new KilledDriver(host).spoke(now, 150, LONG)) {
        TestNet.ip("-n", host, "address", "delete", "10.77.0.100/24", "dev", "eth0");
        try (TestRouter one = new TestRouter(host, killed.file)) {
          one.apply(now);

          assertThat(resumed(one)).isFalse();
          assertThat(one.state()).isEqualTo(VrrpState.BACKUP);
          assertThat(one.has("10.77.0.100")).isFalse();
        }
      }
    }
  }

  /** The file has another interval than the adverts that the peers heard. */
  @Test
  void thePeersTimeoutAppliesNotTheNewInterval() {
    for (boolean patient : new boolean[] {true, false}) {
      try (TestNet net = new TestNet()) {
        String host = net.host(1);
        String now = conf(patient ? "0.01" : "10", 150, "");
        Duration down = patient ? LONG : Duration.ofMillis(-1);
        try (KilledDriver killed = new KilledDriver(host).spoke(now, 150, down);
            TestRouter one = new TestRouter(host, killed.file)) {
          one.apply(now);
          assertThat(resumed(one)).isEqualTo(patient);
          assertThat(one.state()).isEqualTo(patient ? VrrpState.MASTER : VrrpState.BACKUP);
        }
      }
    }
  }
}
