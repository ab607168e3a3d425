package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.problem.Problem;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.StartException;
import dev.sluice.vrrp.VrrpSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whom a service admits after starts and reloads with faulty allow and deny lines. */
class FaultyAccessListTest implements Reloader.Target {
  private static final String OFFICE = "allow 198.51.100.0/24";
  private static final String BAN = "deny 203.0.113.0/24";
  private static final String NOBODY = "deny 0.0.0.0/0";

  @TempDir Path folder;

  private String head = "10.0.0.1 80";
  private String top = "";
  private Reloader reloader;
  private Reloader.ConfigSnapshot running;

  private String text(String lines) {
    return "%s\nvirtual_server %s {\nlb_algo rr\nlb_kind DR\nprotocol TCP\nreal_server 10.0.0.2 80 {\n}\n%s\n}\n"
        .formatted(top, head, lines)
        .replace("; ", "\n");
  }

  private Path write(String lines) throws IOException {
    return Files.writeString(folder.resolve("sluice.conf"), text(lines));
  }

  private String start(String lines) throws IOException, StartException {
    Path file = write(lines);
    var options = RunOptions.of(file, RuntimeDir.of(folder.toString(), Map.of()));
    var entered = new ClusterAddressWaiter(() -> false, _ -> {}).enterNamespaceAndWait(options);
    LoadResult loaded = Objects.requireNonNull(entered.configuration());
    running = new Reloader.ConfigSnapshot(loaded, KeyFileSnapshot.NONE, 1);
    reloader = new Reloader(options, entered.namespace(), this, _ -> {}, Runnable::run);
    reloader.onStarted(file, loaded);
    return lists();
  }

  /** Returns the reason for the refusal, or else the lists that are active afterward. */
  private String reload(String lines, boolean force) throws IOException {
    write(lines);
    return reloader.reload(force, null, null) instanceof ReloadResult.Refused refused
        ? "refused: " + refused.reason().sentence()
        : lists();
  }

  private String lists() {
    Configuration active = running.loaded().configuration();
    ConnectionLimits limits =
        active.virtualServers().isEmpty()
            ? active.selectedServices().getFirst().service().limits()
            : active.virtualServers().getFirst().limits();
    return Stream.concat(
            limits.allow().stream().map(net -> "allow " + net),
            limits.deny().stream().map(net -> "deny " + net))
        .collect(Collectors.joining("; "));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "allow 198.51.100.0/244",
        "allow 198.51.100.0/24, 203.0.113.0/24",
        "allow 2001:db8::/32",
        "allow 198.51.100.0 255.255.255.0",
        "allow 198.51.100.7/0",
        "allow $OFFICE",
        "allow\u00a0198.51.100.0/24",
        "alow 198.51.100.0/24",
        "Allow 198.51.100.0/24",
        "allow=198.51.100.0/24",
        "real_server 10.0.0.3 80 {; allow 198.51.100.0/24; }",
        "}; allow 198.51.100.0/24",
        "waddr_group_name nowhere",
        "waddr_group_name g; }; allow_address_group g {; include missing.conf",
      })
  void anAllowLineThatCannotBeReadAdmitsNobody(String lines) throws Exception {
    assertThat(start(lines)).isEqualTo(NOBODY);
    assertThat(start("allow 192.0.2.0/24; " + lines)).isEqualTo("allow 192.0.2.0/24");
  }

  @Test
  void aLineThatIsTooLongAdmitsNobody() throws Exception {
    assertThat(start("allow" + " 198.51.100.0/24".repeat(70))).isEqualTo(NOBODY);
  }

  @Test
  void aMistypedNetworkDoesNotBringTheOldOneBack() throws Exception {
    start(OFFICE);
    assertThat(reload("allow 192.0.2.0/244", false)).startsWith("refused");
    assertThat(start("allow 192.0.2.0/244")).isEqualTo(NOBODY);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "real_server 10.0.0.3 80 {; }; "})
  void theLinesOfASecondBlockApply(String servers) throws Exception {
    assertThat(start("}; virtual_server 10.0.0.1 80 {; protocol TCP; " + servers + OFFICE))
        .isEqualTo(OFFICE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.0.0.1 80", "fwmark 7", "group g"})
  void aSecondBlockNeedsNothingButItsList(String service) throws Exception {
    top = "virtual_server_group g {; 10.0.0.1 80; }";
    head = service;
    assertThat(start("}; virtual_server " + service + " {; " + OFFICE)).isEqualTo(OFFICE);
  }

  @Test
  void aListStaysIfItsBlockWasInAMissingFile() throws Exception {
    Path included =
        Files.writeString(
            folder.resolve("acl.conf"), "virtual_server 10.0.0.1 80 {\n" + OFFICE + "\n}\n");
    top = "include acl.conf";
    assertThat(start("")).isEqualTo(OFFICE);

    Files.delete(included);
    assertThat(reload("", false)).startsWith("refused");
    assertThat(start("")).isEqualTo(OFFICE);
    assertThat(start("")).isEqualTo(OFFICE);
  }

  @Test
  void theClientsOfAGroupHaveTheIpVersionOfItsAddresses() throws Exception {
    top = "virtual_server_group g {; 2001:db8::10 80; }";
    head = "group g";
    assertThat(start("lb_kind TUN; allow 2001:db8:1::/48")).isEqualTo("allow 2001:db8:1::/48");
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1 80, alow 198.51.100.0/24",
    "10.0.0.1 80, permit 198.51.100.0/24",
    "10.0.0.1 80, include missing.conf",
    "10.0.0.1 80, include lists/*.conf",
    "10.0.0.1 80, include empty.conf",
    "10.0.0.1 80, inclde lists.conf",
    "10.0.0.1 80, allow $OFFICE",
    "10.0.0.1 80, waddr_group_name nowhere",
    "fwmark 7, include missing.conf",
  })
  void theOldListsStayThroughReloadsAndStarts(String service, String fault) throws Exception {
    head = service;
    top = "global_defs {; allow_empty_reload; }";
    Files.createFile(folder.resolve("empty.conf"));
    start(OFFICE);
    assertThat(reload(fault, false)).startsWith("refused").contains("sluice.conf:10", "allow");
    assertThat(start(fault)).isEqualTo(OFFICE);
    assertThat(ConfigFileProblems.of(running.loaded(), "sluice.conf"))
        .extracting(Problem::sentence)
        .anyMatch(sentence -> sentence.contains("previous allow lines stay active"))
        .noneMatch(sentence -> sentence.contains("nobody is served"));
    assertThat(reload(fault + "; # edited", true)).isEqualTo(OFFICE);
    assertThat(start(fault + "; # edited again")).isEqualTo(OFFICE);
    assertThat(reload("", false)).as("the fault is gone, and so is the list").isEmpty();
    assertThat(start("")).isEmpty();
  }

  @Test
  void anIncludedListThatDisappearsStays() throws Exception {
    Path list = Files.writeString(folder.resolve("list.conf"), OFFICE + "\n" + BAN + "\n");
    start("include list.conf");
    Files.delete(list);
    assertThat(start("include list.conf")).isEqualTo(OFFICE + "; " + BAN);
    assertThat(start("include list.conf")).isEqualTo(OFFICE + "; " + BAN);
    assertThat(reloader.diff(null).changes()).isEmpty();

    Files.writeString(folder.resolve("candidate-1"), text("include list.conf; # forced"));
    var candidate = new Candidate("candidate-1", "new.conf");
    assertThat(reloader.startTrial(candidate, Duration.ofMinutes(1), true, null))
        .isInstanceOf(ReloadResult.Applied.class);
    assertThat(lists()).isEqualTo(OFFICE + "; " + BAN);
  }

  @Test
  void aListOutlastsTheRevisionsThatAreUsuallyKept() throws Exception {
    start(OFFICE);
    for (int i = 0; i < 20; i++) {
      assertThat(reload("include missing.conf; # " + i, true)).isEqualTo(OFFICE);
    }
    assertThat(start("include missing.conf")).isEqualTo(OFFICE);
  }

  @Test
  void readableAllowLinesReplaceTheOldList() throws Exception {
    start(OFFICE);
    assertThat(start("allow 192.0.2.0/24; include missing.conf")).isEqualTo("allow 192.0.2.0/24");
  }

  @Test
  void aFaultThatWasAlwaysThereDoesNotHoldAList() throws Exception {
    start("include servers/*.conf; " + OFFICE + "; " + BAN);
    assertThat(reload("include servers/*.conf; " + OFFICE, false)).isEqualTo(OFFICE);
    assertThat(start("include servers/*.conf")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "deny 192.0.2.0/244",
        "dney 192.0.2.0/24",
        "daddr_group_name nowhere",
        "daddr_group_name g; }; deny_address_group g {; 192.0.2.0/244"
      })
  void aDenyLineThatCannotBeReadRefusesAReloadAndKeepsTheOldOnesAtAStart(String fault)
      throws Exception {
    start("");
    assertThat(reload(fault, false)).startsWith("refused").contains("deny", "--force");
    start(BAN);
    String lines = "deny 10.9.0.0/16; " + fault;
    assertThat(start(lines)).isEqualTo("deny 10.9.0.0/16; " + BAN);
    assertThat(start(lines)).isEqualTo("deny 10.9.0.0/16; " + BAN);
  }

  @Override
  public Reloader.ConfigSnapshot running() {
    return running;
  }

  @Override
  public long generation() {
    return running.generation();
  }

  @Override
  public void apply(String name, LoadResult loaded, KeyFileSnapshot keys, String changes) {
    running = new Reloader.ConfigSnapshot(loaded, keys, running.generation() + 1);
  }

  @Override
  public @Nullable String awaitDrivers() {
    return null;
  }

  @Override
  public List<String> describeOverrides(boolean dropObsolete) {
    return List.of();
  }

  @Override
  public List<String> describeOverrides(LoadResult file) {
    return List.of();
  }

  @Override
  public List<String> describeFaults() {
    return List.of();
  }

  @Override
  public VrrpSnapshot vrrpSnapshot() {
    return VrrpSnapshot.empty();
  }
}
