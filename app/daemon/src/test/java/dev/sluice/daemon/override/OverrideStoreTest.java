package dev.sluice.daemon.override;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.override.ServiceOverrides;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.DamagedFiles;
import dev.sluice.director.Director;
import dev.sluice.director.override.ClientBlocks;
import dev.sluice.director.override.CompactDrain;
import dev.sluice.director.override.CompactDrains;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEnvironment;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.port.DirectorOptions.PlanePolicy;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChangeVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes that come from outside, and their file. */
class OverrideStoreTest {
  private static final ServicePlan FILE = ServicePlan.of(EmptyConfiguration.get(), false, true);
  private static final String BLOCK =
      "virtual_server 192.0.2.9 80 {\n protocol TCP\n %s\n real_server 10.0.0.5 80 {\n %s\n }\n}\n";

  @TempDir Path folder;

  /** A director without a plane, and its file. */
  private final class Node {
    final OverrideStore file = new OverrideStore(folder);
    private final Director director =
        new Director(new DirectorOptions(false, true, PlanePolicy.NEVER), 1);
    private final boolean ipvs;
    private @Nullable ServiceChangesAnswer answer;

    Node(boolean ipvs) {
      this.ipvs = ipvs;
      give(
          new DirectorInput.Configured(
              EmptyConfiguration.get(), FILE, Map.of(), DirectorEnvironment.booted("lb1")));
    }

    private void give(DirectorInput input) {
      var now = new ClockReading(1, 1);
      director.on(input, now);
      for (var round = director.reconcile(now); !round.isEmpty(); round = director.reconcile(now)) {
        for (DirectorEffect effect : round) {
          switch (effect) {
            case DirectorEffect.StoreOverrides next -> file.store(next);
            case DirectorEffect.RespondToChange answered -> answer = answered.response();
            default -> {}
          }
        }
      }
    }

    void load() {
      give(new DirectorInput.ChangesRestored(file.load()));
    }

    ServiceChangesAnswer change(ServiceChange change, boolean dryRun) {
      answer = null;
      give(
          DirectorInput.ChangeRequested.parse(
              1, new ServiceChanges(List.of(change), dryRun, null, null), () -> ipvs));
      return Objects.requireNonNull(answer);
    }

    List<ServiceOverride> all() {
      return director.view().overrides().all();
    }

    Map<VirtualServer.Key, VirtualServer> services() {
      return director.view().plan().pools();
    }
  }

  private static ServiceChangesAnswer add(Node to, String block) {
    var change = new ServiceChange(Operation.ADD, null, null, null, null, null, block);
    return to.change(change, false);
  }

  @Test
  void theNextDaemonHasTheBlockedClients() {
    var keeper = new Node(false);
    var _ = keeper.change(ServiceChange.block("2001:db8::/64", null, 60L, false), false);
    assertThat(keeper.file.awaitStored()).isNull();
    var next = new Node(false);
    next.load();
    assertThat(next.director.view().overrides().blocks().all())
        .hasSize(1)
        .isEqualTo(keeper.director.view().overrides().blocks().all());
  }

  @Test
  void ipvsRefusesABlockAlsoBeforeItIsLoaded() {
    var block = ServiceChange.block("2001:db8::/64", null, null, false);
    assertThat(new Node(true).change(block, false).refused()).contains("IPVS", "firewall");
  }

  @Test
  void aWeightOfIpvsadmEndsWithAReboot() throws IOException {
    var keeper = new Node(false);
    assertThat(add(keeper, BLOCK.formatted("", "")).refused()).isNull();
    keeper.give(
        DirectorInput.ChangeRequested.ofIpvsadm(
            2, ServiceChange.setWeight("192.0.2.9:80/tcp", "10.0.0.5:80", 0)));
    assertThat(keeper.file.awaitStored()).isNull();
    var next = new Node(false);
    next.load();
    assertThat(next.all()).extracting(ServiceOverride::weight).contains(0);
    assertThat(next.file.awaitStored()).isNull();

    Path file = folder.resolve("overrides.json");
    var stored = ApiJson.from(ServiceOverrides.class, Files.readString(file));
    Files.writeString(
        file,
        ApiJson.toJson(new ServiceOverrides(stored.overrides(), null, null, null, "other", null)));
    var rebooted = new Node(false);
    rebooted.load();
    assertThat(rebooted.all()).extracting(ServiceOverride::weight).containsOnlyNulls();
    assertThat(rebooted.file.awaitStored()).isNull();
  }

  @Test
  void overridesSurviveARestart() {
    var keeper = new Node(false);
    assertThat(add(keeper, BLOCK.formatted("", "")).refused()).isNull();
    assertThat(keeper.file.awaitStored()).isNull();
    var next = new Node(false);
    next.load();
    assertThat(next.services()).hasSize(1);
    assertThat(next.director.view().overrides().redacted().getFirst().block())
        .as("may have passwords")
        .isNull();
  }

  /** A block that the JSON library cannot read back would take all other overrides with it. */
  @ParameterizedTest
  @ValueSource(ints = {32_750, 32_769, 200_000})
  void aLongBlockIsRefusedOrSurvivesARestart(int length) {
    String comments = "# f\u00fcr \"web\"\n".repeat(length / 12 - 20);
    String block = BLOCK.formatted(comments, "");
    var keeper = new Node(false);
    String refused = add(keeper, block + "\n".repeat(length - block.length())).refused();
    assertThat(keeper.file.awaitStored()).isNull();
    var next = new Node(false);
    next.load();
    assertThat(next.services()).hasSize(refused == null ? 1 : 0);
    assertThat(refused == null).isEqualTo(length <= 32_750);
  }

  @Test
  void whatIpvsWouldIgnoreIsRefusedButNotLostAtAChangeOfThePlane() {
    String block = BLOCK.formatted("max_new_connections 5", "");
    var ipvs = new Node(true);
    assertThat(add(ipvs, block).refused()).contains("max_new_connections", "limit rate");
    var xdp = new Node(false);
    assertThat(add(xdp, block).refused()).isNull();
    assertThat(xdp.file.awaitStored()).isNull();
    ipvs.load();
    assertThat(ipvs.services()).hasSize(1);
  }

  @Test
  void aWriteFailureIsReported() throws IOException {
    var keeper = new Node(false);
    assertThat(keeper.file.problems()).isEmpty();
    Path inTheWay = Files.createDirectories(folder.resolve("overrides.json/in the way"));
    assertThat(add(keeper, BLOCK.formatted("", "")).refused()).isNull();
    assertThat(keeper.file.awaitStored()).contains("lost with the next start", "overrides.json");
    assertThat(keeper.file.problems())
        .singleElement()
        .asString()
        .contains("lost", "overrides.json");

    Files.delete(inTheWay);
    Files.delete(inTheWay.getParent());
    keeper.file.tick();
    assertThat(keeper.file.awaitStored()).isNull();
    assertThat(keeper.file.problems()).isEmpty();
  }

  /** Who may change services may neither run programs nor read files by that. */
  @ParameterizedTest
  @ValueSource(strings = {"quorum_up /bin/true", "include %s/secret", "include %s/harmless"})
  void aBlockFromOutsideIsHarmless(String line) throws IOException {
    Files.writeString(folder.resolve("secret"), "root:password\n");
    Files.writeString(folder.resolve("harmless"), "lb_algo rr\n");
    var keeper = new Node(false);
    String refused = add(keeper, BLOCK.formatted(line.formatted(folder), "")).refused();
    assertThat(refused).isNotNull().doesNotContain("password");
    String check = "MISC_CHECK {\n misc_path /bin/true\n }";
    assertThat(add(keeper, BLOCK.formatted("", check)).refused()).contains("scripts");
    assertThat(keeper.all()).isEmpty();
  }

  /** Each of these was accepted by the releases, whose file has no version. */
  @Test
  void blocksThatAReleaseStoredStillLoad() throws IOException {
    Path part = Files.writeString(folder.resolve("part"), "real_server 10.0.0.6 80 {\n}\n");
    Map<String, Integer> servers =
        Map.of(
            BLOCK.formatted("~SEQ(n, 6, 8) real_server 10.0.0.${n} 80 { }", ""),
            4,
            "$W=3\n" + BLOCK.formatted("", "@sluice weight $W"),
            1,
            BLOCK.formatted("", "").replaceFirst("\\{", "{ include " + part),
            2,
            "track_file t {\n file /f\n}\n" + BLOCK.formatted("", "FILE_CHECK {\n track_file t\n}"),
            1,
            BLOCK.formatted("real_server file /servers 80 {\n}", ""),
            1);
    for (var block : servers.entrySet()) {
      var stored =
          new ServiceOverride(
              "192.0.2.9:80/tcp",
              null,
              null,
              null,
              "2026-11-01T12:00:00Z",
              null,
              null,
              true,
              false,
              block.getKey());
      Files.writeString(
          folder.resolve("overrides.json"),
          ApiJson.toJson(new ServiceOverrides(List.of(stored), null, null, null, null, null)));
      var keeper = new Node(false);
      assertThat(add(keeper, block.getKey()).refused()).contains("only allowed in the");
      keeper.load();
      assertThat(keeper.services().values())
          .as(block.getKey())
          .singleElement()
          .satisfies(service -> assertThat(service.realServers()).hasSize(block.getValue()));
    }
  }

  @Test
  void aCommandForAnAddressSurvivesARestart() {
    var keeper = new Node(false);
    add(keeper, BLOCK.formatted("", ""));
    keeper.change(ServiceChange.of(Operation.DRAIN, null, "10.0.0.5"), false);
    assertThat(keeper.file.awaitStored()).isNull();

    var next = new Node(false);
    next.load();
    add(next, BLOCK.formatted("", "").replace(" 80 ", " 8080 "));
    assertThat(next.all())
        .filteredOn(o -> o.admin() != null)
        .extracting(ServiceOverride::real)
        .containsExactly("10.0.0.5:80", "10.0.0.5:8080");
    assertThat(next.file.awaitStored()).isNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{",
        "{}",
        "{\"overrides\":[{\"service\":\"192.0.2.9:80/tcq\",\"since\":\"2026-11-01T12:00:00Z\"}]}",
        "{\"overrides\":[{\"service\":\"192.0.2.9:80/tcp\",\"since\":\"noon\"}]}"
      })
  void aDamagedFileIsSetAside(String text) throws IOException {
    Files.writeString(folder.resolve("overrides.json"), text);
    var keeper = new Node(false);
    keeper.load();
    assertThat(keeper.all()).isEmpty();
    assertThat(folder.resolve("overrides.json.damaged")).hasContent(text);
  }

  @Test
  void aDamagedFileIsNeverMisread() throws Exception {
    var keeper = new Node(false);
    assertThat(add(keeper, BLOCK.formatted("", "")).refused()).isNull();
    while (keeper.file.awaitStored() != null) {
      assertThat(keeper.file.problems()).isEmpty();
    }
    DamagedFiles.areNeverMisread(
        folder.resolve("overrides.json"),
        () -> {
          var next = new Node(false);
          next.load();
          return List.of(next.all(), List.copyOf(next.services().values()));
        },
        List.of(List.of(), List.of()));
  }

  /** A drain must not end because another change makes no sense any more. */
  @Test
  void oneBadChangeCostsNoOther() throws IOException {
    String drain =
        "{\"service\":\"192.0.2.9:%s\",\"admin\":\"drain\",\"since\":\"2026-11-01T12:00:00Z\"}";
    Files.writeString(
        folder.resolve("overrides.json"),
        "{\"overrides\":[" + drain.formatted("80/tcq") + "," + drain.formatted("80/tcp") + "]}");
    var keeper = new Node(false);
    keeper.load();
    assertThat(keeper.all())
        .singleElement()
        .extracting(ServiceOverride::service)
        .isEqualTo("192.0.2.9:80/tcp");
    assertThat(keeper.file.awaitStored()).isNull();
    assertThat(folder.resolve("overrides.json.damaged")).content().contains("tcq");
    assertThat(folder.resolve("overrides.json")).content().doesNotContain("tcq");
  }

  @ParameterizedTest
  @CsvSource({
    "DR, 10.0.0.6:8080, with DR the port cannot change: 8080 is not 80",
    "TUN, 10.0.0.6:8080, clients reach port 80",
    "NAT, 192.0.2.9, the service itself",
    "DR, 192.0.2.9:8080, the service itself",
    "NAT, 10.0.0.6:8080,",
    "DR, 10.0.0.6,"
  })
  void aDoubtfulServerIsAddedWithANote(String method, String real, @Nullable String note) {
    var keeper = new Node(false);
    assertThat(add(keeper, BLOCK.formatted("lb_kind " + method, "")).note()).isNull();
    var change = new ServiceChange(Operation.ADD, "192.0.2.9:80", real, null, null, null, null);
    for (boolean dryRun : List.of(true, false)) {
      var answer = keeper.change(change, dryRun);
      assertThat(answer.refused()).isNull();
      if (note == null) {
        assertThat(answer.note()).isNull();
      } else {
        assertThat(answer.with(keeper.file.awaitStored()).note()).contains(real, note);
        assertThat(answer.with("disk full").note()).contains(note, "disk full");
      }
    }
    assertThat(keeper.file.awaitStored()).isNull();
  }

  @Test
  void aBlockThatNamesItselfIsAddedWithANote() {
    var keeper = new Node(false);
    String block = BLOCK.formatted("real_server 192.0.2.9 80 {\n}", "");
    assertThat(add(keeper, block).note()).contains("the service itself");
    assertThat(keeper.file.awaitStored()).isNull();
  }

  @Test
  void theFileOfAReleaseOpensWholeAndThenKeepsSharedChanges() throws IOException {
    Files.writeString(
        folder.resolve("overrides.json"),
"""
{"overrides":[{"service":"192.0.2.9:80/tcp","real":"10.0.0.5:80","weight":3,"admin":"drain",\
"since":"2026-11-01T12:00:00Z","deadline":null,"then":null,"added":false,"removed":false,"block":null}]}
""");
    var keeper = new Node(false);
    keeper.load();
    assertThat(keeper.all()).extracting(ServiceOverride::weight).containsExactly(3);

    var item = new SharedChange.Item("", "192.0.2.9:80/tcp", "", SharedChange.Aspect.PRESENCE);
    var version = new SharedChangeVersion(5, Long.MIN_VALUE, Map.of(Long.MAX_VALUE, 4L));
    var shared =
        List.of(
            new SharedChange(item, "x".repeat(32_750), version, "ann"),
            new SharedChange(
                item.withSite("north"),
                null,
                version,
                "bob",
                new SharedChange.Terms("web1", 2, true, true)));
    keeper.file.store(new DirectorEffect.StoreOverrides(RuntimeOverrides.NONE, shared, List.of()));
    assertThat(keeper.file.awaitStored()).isNull();
    var next = new Node(false);
    assertThat(next.file.load().shared()).isEqualTo(shared);
  }

  @Test
  void aDrainInAllServicesIsReadAsItWasStored() {
    ServiceOverride drain =
        new ServiceOverride(
                "*",
                "10.0.0.5",
                null,
                "drain",
                "2026-11-01T12:00:00Z",
                null,
                null,
                false,
                false,
                null)
            .named("web1")
            .withExceptions(List.of("10.0.0.5:80 of 192.0.2.9:80/tcp"));
    var stored =
        new DirectorEffect.StoreOverrides(
            new RuntimeOverrides(
                List.of(),
                Map.of(),
                ClientBlocks.NONE,
                new CompactDrains(List.of(CompactDrain.of(drain)))),
            List.of(),
            List.of(new AddressOrder("web1", "10.0.0.5", "drain", List.of(), true)));
    var file = new OverrideStore(folder);
    file.store(stored);
    assertThat(file.awaitStored()).isNull();
    assertThat(new OverrideStore(folder).load()).isEqualTo(stored);
  }
}
