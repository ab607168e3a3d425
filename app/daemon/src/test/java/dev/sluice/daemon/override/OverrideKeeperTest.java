package dev.sluice.daemon.override;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.Api;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.override.ServiceOverrides;
import dev.sluice.config.model.Configuration;
import dev.sluice.daemon.DamagedFiles;
import dev.sluice.director.override.OverrideEditor;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plan.Shortage;
import dev.sluice.director.plan.TableResult;
import dev.sluice.director.port.Effect;
import dev.sluice.sync.ChangeVersion;
import dev.sluice.sync.SharedChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes that come from outside, and their file. */
class OverrideKeeperTest {
  private static final ServicePlan FILE = ServicePlan.of(Configuration.empty(), false, true);
  private static final String BLOCK =
      "virtual_server 192.0.2.9 80 {\n protocol TCP\n %s\n real_server 10.0.0.5 80 {\n %s\n }\n}\n";

  @TempDir Path folder;

  private static ServiceChangesAnswer add(OverrideKeeper to, String block) {
    var change = new ServiceChange(Operation.ADD, null, null, null, null, null, block);
    var request = new ServiceChanges(List.of(change), false, null, null);
    return to.change(request, AddedBlocks.parse(request), FILE, 3, OverrideEditor::change);
  }

  @Test
  void theNextDaemonHasThem() {
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    assertThat(add(keeper, BLOCK.formatted("", "")).refused()).isNull();
    assertThat(keeper.await()).isNull();
    var next = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    next.load();
    assertThat(next.over(FILE.pools())).hasSize(1);
    assertThat(next.all().getFirst().block()).as("may have passwords").isNull();
  }

  /** A block that the JSON library cannot read back would take all other overrides with it. */
  @ParameterizedTest
  @ValueSource(ints = {32_750, 32_769, 200_000})
  void aLongBlockIsRefusedOrSurvivesARestart(int length) {
    String comments = "# f\u00fcr \"web\"\n".repeat(length / 12 - 20);
    String block = BLOCK.formatted(comments, "");
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    String refused = add(keeper, block + "\n".repeat(length - block.length())).refused();
    assertThat(keeper.await()).isNull();
    var next = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    next.load();
    assertThat(next.over(FILE.pools())).hasSize(refused == null ? 1 : 0);
    assertThat(refused == null).isEqualTo(length <= 32_750);
  }

  @Test
  void whatIpvsWouldIgnoreIsRefusedButNotLostAtAChangeOfThePlane() {
    String block = BLOCK.formatted("max_new_connections 5", "");
    var ipvs = new OverrideKeeper(folder, () -> true, _ -> TableResult.FINE);
    assertThat(add(ipvs, block).refused()).contains("max_new_connections", "limit rate");
    var xdp = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    assertThat(add(xdp, block).refused()).isNull();
    assertThat(xdp.await()).isNull();
    ipvs.load();
    assertThat(ipvs.over(FILE.pools())).hasSize(1);
  }

  @Test
  void aDiskThatRefusesThemIsTold() throws IOException {
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    assertThat(keeper.problems()).isEmpty();
    Path inTheWay = Files.createDirectories(folder.resolve("overrides.json/in the way"));
    assertThat(add(keeper, BLOCK.formatted("", "")).refused()).isNull();
    assertThat(keeper.await()).contains("lost with the next start", "overrides.json");
    assertThat(keeper.problems()).singleElement().asString().contains("lost", "overrides.json");

    Files.delete(inTheWay);
    Files.delete(inTheWay.getParent());
    keeper.tick();
    assertThat(keeper.await()).isNull();
    assertThat(keeper.problems()).isEmpty();
  }

  /** Who may change services may neither run programs nor read files by that. */
  @ParameterizedTest
  @ValueSource(strings = {"quorum_up /bin/true", "include %s/secret", "include %s/harmless"})
  void aBlockFromOutsideIsHarmless(String line) throws IOException {
    Files.writeString(folder.resolve("secret"), "root:password\n");
    Files.writeString(folder.resolve("harmless"), "lb_algo rr\n");
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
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
          Api.toJson(new ServiceOverrides(List.of(stored), null)));
      var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
      assertThat(add(keeper, block.getKey()).refused()).contains("only allowed in the");
      keeper.load();
      assertThat(keeper.over(FILE.pools()).values())
          .as(block.getKey())
          .singleElement()
          .satisfies(service -> assertThat(service.realServers()).hasSize(block.getValue()));
    }
  }

  @Test
  void whatThePlaneCannotDoIsUndone() {
    var keeper =
        new OverrideKeeper(
            folder, () -> false, _ -> new TableResult("", Shortage.NONE, List.of("not that")));
    ServiceChangesAnswer answer = add(keeper, BLOCK.formatted("", ""));
    assertThat(answer.refused()).isEqualTo("not that");
    assertThat(answer.generation()).isEqualTo(3);
    assertThat(keeper.over(FILE.pools())).isEmpty();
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
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    keeper.load();
    assertThat(keeper.all()).isEmpty();
    assertThat(folder.resolve("overrides.json.damaged")).hasContent(text);
  }

  @Test
  void aDamagedFileIsNeverMisread() throws Exception {
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    assertThat(add(keeper, BLOCK.formatted("", "")).refused()).isNull();
    while (keeper.await() != null) {
      assertThat(keeper.problems()).isEmpty();
    }
    DamagedFiles.areNeverMisread(
        folder.resolve("overrides.json"),
        () -> {
          var next = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
          next.load();
          return List.of(next.all(), List.copyOf(next.over(FILE.pools()).values()));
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
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    keeper.load();
    assertThat(keeper.all())
        .singleElement()
        .extracting(ServiceOverride::service)
        .isEqualTo("192.0.2.9:80/tcp");
    assertThat(keeper.await()).isNull();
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
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    assertThat(add(keeper, BLOCK.formatted("lb_kind " + method, "")).note()).isNull();
    var change = new ServiceChange(Operation.ADD, "192.0.2.9:80", real, null, null, null, null);
    for (boolean dryRun : List.of(true, false)) {
      var request = new ServiceChanges(List.of(change), dryRun, null, null);

      var answer =
          keeper.change(request, AddedBlocks.parse(request), FILE, 3, OverrideEditor::change);
      assertThat(answer.refused()).isNull();
      if (note == null) {
        assertThat(answer.note()).isNull();
      } else {
        assertThat(answer.with(keeper.await()).note()).contains(real, note);
        assertThat(answer.with("disk full").note()).contains(note, "disk full");
      }
    }
    assertThat(keeper.await()).isNull();
  }

  @Test
  void aBlockThatNamesItselfIsAddedWithANote() {
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    String block = BLOCK.formatted("real_server 192.0.2.9 80 {\n}", "");
    assertThat(add(keeper, block).note()).contains("the service itself");
    assertThat(keeper.await()).isNull();
  }

  @Test
  void theFileOfAReleaseOpensWholeAndThenKeepsSharedChanges() throws IOException {
    Files.writeString(
        folder.resolve("overrides.json"),
"""
{"overrides":[{"service":"192.0.2.9:80/tcp","real":"10.0.0.5:80","weight":3,"admin":"drain",\
"since":"2026-11-01T12:00:00Z","deadline":null,"then":null,"added":false,"removed":false,"block":null}]}
""");
    var keeper = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    keeper.load();
    assertThat(keeper.all()).extracting(ServiceOverride::weight).containsExactly(3);

    var item = new SharedChange.Item("", "192.0.2.9:80/tcp", "", SharedChange.Aspect.PRESENCE);
    var version = new ChangeVersion(5, Long.MIN_VALUE, Map.of(Long.MAX_VALUE, 4L));
    var shared =
        List.of(
            new SharedChange(item, "x".repeat(32_750), version, "ann"),
            new SharedChange(item.at("north"), null, version, "bob"));
    keeper.store(new Effect.StoreOverrides(Overrides.NONE, shared));
    assertThat(keeper.await()).isNull();
    var next = new OverrideKeeper(folder, () -> false, _ -> TableResult.FINE);
    next.load();
    assertThat(next.shared()).isEqualTo(shared);
  }
}
