package dev.sluice.director.override;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RuntimeOverridesTest {
  private static final Instant NOW = Instant.parse("2026-11-01T12:00:00Z");

  private static final Map<VirtualServer.Key, VirtualServer> FILE =
      services(
          """
          virtual_server 192.0.2.10 80 {
            protocol TCP
            real_server 10.0.0.1 80 {
              weight 1
              TCP_CHECK {
              }
            }
            real_server 10.0.0.2 80 {
              weight 3
            }
          }
          virtual_server 192.0.2.10 443 {
            protocol TCP
            real_server 10.0.0.1 443 {
              weight 1
            }
          }
          virtual_server 2001:db8::10 80 {
            protocol TCP
            real_server 2001:db8::1 80 {
              weight 1
            }
          }
          """);

  private static Map<VirtualServer.Key, VirtualServer> services(String text) {
    Configuration read =
        ConfigLoader.parse("test", text, ConfigEnvironment.ofThisHost()).configuration();
    return ServicePlan.of(read, false, true).pools();
  }

  private static RuntimeOverrides change(RuntimeOverrides before, ServiceChange... changes) {
    return OverrideEditor.apply(
        before, List.of(changes), FILE, block -> services(block).values().iterator().next(), NOW);
  }

  private static ServiceChange set(@Nullable String service, @Nullable String real, int weight) {
    return new ServiceChange(Operation.SET, service, real, weight, null, null, null);
  }

  private static ServiceChange drain(String real, Duration deadline, Then then) {
    return new ServiceChange(Operation.DRAIN, null, real, null, deadline.toSeconds(), then, null);
  }

  @ParameterizedTest
  @EnumSource(names = {"SET", "DRAIN", "MAINTENANCE", "UNDRAIN", "REMOVE"})
  void aChangeWithoutASelectorDoesNotApplyToEverything(Operation operation) {
    var change = new ServiceChange(operation, null, null, 1, null, null, null);
    assertThatThrownBy(() -> change(RuntimeOverrides.NONE, change))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("which server or service?");
  }

  /** The servers of a service, each with its weight and what an operator asked. */
  private static String servers(RuntimeOverrides overrides, String service, Instant at) {
    VirtualServer of = overrides.applyTo(FILE, at).get(ServiceSelectors.parseServiceId(service));
    return Objects.requireNonNull(of, service).realServers().stream()
        .map(r ->
            ServiceSelectors.serverId(r)
                + " "
                + r.weight()
                + (r.admin() == null ? "" : " " + r.admin()))
        .collect(Collectors.joining(", "));
  }

  private static String http(RuntimeOverrides overrides) {
    return servers(overrides, "192.0.2.10:80/tcp", NOW);
  }

  @Test
  void aRepeatedDrainSaysThatItEndsTheDeadline() {
    RuntimeOverrides first =
        change(RuntimeOverrides.NONE, drain("10.0.0.2", Duration.ofMinutes(1), Then.RESET));
    RuntimeOverrides again =
        change(first, new ServiceChange(Operation.DRAIN, null, "10.0.0.2", null, null, null, null));
    assertThat(OverrideFormatter.deadlineChanges(first, again, Map.of()))
        .singleElement()
        .asString()
        .endsWith("no longer end at 2026-11-01T12:01:00Z");
    assertThat(OverrideFormatter.deadlineChanges(first, RuntimeOverrides.NONE, Map.of())).isEmpty();
  }

  @Test
  void withoutOverridesTheFileCounts() {
    assertThat(RuntimeOverrides.NONE.applyTo(FILE, NOW)).isSameAs(FILE);
  }

  @Test
  void aWeightHoldsForEveryServiceOfTheServer() {
    RuntimeOverrides set = change(RuntimeOverrides.NONE, set(null, "10.0.0.1", 7));
    assertThat(http(set)).isEqualTo("10.0.0.1:80 7, 10.0.0.2:80 3");
    assertThat(servers(set, "192.0.2.10:443/tcp", NOW)).isEqualTo("10.0.0.1:443 7");
    VirtualServer.Key other = ServiceSelectors.parseServiceId("[2001:db8::10]:80/tcp");
    assertThat(set.applyTo(FILE, NOW).get(other)).isSameAs(FILE.get(other));
    assertThat(http(change(RuntimeOverrides.NONE, set("192.0.2.10:443", "10.0.0.1", 7))))
        .isEqualTo("10.0.0.1:80 1, 10.0.0.2:80 3");
  }

  @Test
  void ipv6IsNamedWithAndWithoutBrackets() {
    for (String name : List.of("2001:db8::1", "[2001:db8::1]", "[2001:db8::1]:80")) {
      RuntimeOverrides set = change(RuntimeOverrides.NONE, set(null, name, 7));
      assertThat(servers(set, "[2001:db8::10]:80/tcp", NOW)).isEqualTo("[2001:db8::1]:80 7");
    }
    RuntimeOverrides added =
        change(
            RuntimeOverrides.NONE,
            new ServiceChange(Operation.ADD, "2001:db8::10", "2001:db8::2", 5, null, null, null));
    assertThat(servers(added, "[2001:db8::10]:80/tcp", NOW))
        .isEqualTo("[2001:db8::1]:80 1, [2001:db8::2]:80 5");
  }

  @Test
  void aDeadlineEndsConnectionsAsItSays() {
    RuntimeOverrides drained =
        change(RuntimeOverrides.NONE, drain("10.0.0.2", Duration.ofMinutes(10), Then.RESET));
    assertThat(http(drained)).isEqualTo("10.0.0.1:80 1, 10.0.0.2:80 3 DRAIN");
    Instant end = Objects.requireNonNull(drained.nextDeadline(NOW));
    assertThat(Duration.between(NOW, end)).isEqualTo(Duration.ofMinutes(10));
    assertThat(servers(drained, "192.0.2.10:80/tcp", end)).endsWith("10.0.0.2:80 3 ENDED");
    RuntimeOverrides heavier = change(drained, set(null, "10.0.0.2", 5));
    assertThat(heavier.nextDeadline(NOW)).isEqualTo(end);
    assertThat(drained.nextDeadline(end)).isNull();
    RuntimeOverrides kept =
        change(RuntimeOverrides.NONE, drain("10.0.0.2", Duration.ofMinutes(10), Then.KEEP));
    assertThat(servers(kept, "192.0.2.10:80/tcp", end)).endsWith("10.0.0.2:80 3 DRAIN");
  }

  @Test
  void maintenanceEndsTheChecks() {
    ServiceChange change = ServiceChange.of(Operation.MAINTENANCE, null, "10.0.0.1:80");
    RuntimeOverrides changed = change(RuntimeOverrides.NONE, change);
    VirtualServer of =
        changed.applyTo(FILE, NOW).get(ServiceSelectors.parseServiceId("192.0.2.10:80/tcp"));
    assertThat(Objects.requireNonNull(of).realServers().getFirst().checkers()).isEmpty();
    RuntimeOverrides ended = change(changed, ServiceChange.of(Operation.UNDRAIN, null, "10.0.0.1"));
    assertThat(ended.all()).isEmpty();
  }

  @Test
  void anAddedServerIsCheckedAsTheFirstOne() {
    RuntimeOverrides added =
        change(
            RuntimeOverrides.NONE,
            new ServiceChange(Operation.ADD, "192.0.2.10:80", "10.0.0.9", null, null, null, null));
    assertThat(http(added)).isEqualTo("10.0.0.1:80 1, 10.0.0.2:80 3, 10.0.0.9:80 1");
    VirtualServer of =
        added.applyTo(FILE, NOW).get(ServiceSelectors.parseServiceId("192.0.2.10:80/tcp"));
    assertThat(Objects.requireNonNull(of).realServers().getLast().checkers())
        .singleElement()
        .isInstanceOfSatisfying(
            Checker.Tcp.class,
            check ->
                assertThat(check.connection().address().getHostAddress()).isEqualTo("10.0.0.9"));
    RuntimeOverrides removed = change(added, ServiceChange.of(Operation.REMOVE, null, "10.0.0.9"));
    assertThat(removed.all()).isEmpty();
  }

  @Test
  void aRemovedServerComesBack() {
    RuntimeOverrides removed =
        change(
            RuntimeOverrides.NONE, ServiceChange.of(Operation.REMOVE, "192.0.2.10:80", "10.0.0.1"));
    assertThat(http(removed)).isEqualTo("10.0.0.2:80 3");
    ServiceChange add =
        new ServiceChange(Operation.ADD, "192.0.2.10:80", "10.0.0.1", null, null, null, null);
    assertThat(change(removed, add).all()).isEmpty();
  }

  @Test
  void aServiceIsAddedInTheLanguageOfTheFile() {
    String block = "virtual_server 192.0.2.9 53 {\nprotocol UDP\nreal_server 10.0.0.5 53 {\n}\n}\n";
    ServiceChange add = new ServiceChange(Operation.ADD, null, null, null, null, null, block);
    RuntimeOverrides added = change(RuntimeOverrides.NONE, add, set("192.0.2.9", null, 4));
    assertThat(servers(added, "192.0.2.9:53/udp", NOW)).isEqualTo("10.0.0.5:53 4");
    assertThatThrownBy(() -> change(added, add)).hasMessageContaining("192.0.2.9:53/udp");
    RuntimeOverrides removed = change(added, ServiceChange.of(Operation.REMOVE, "192.0.2.9", null));
    assertThat(removed).isEqualTo(RuntimeOverrides.NONE);
  }

  @Test
  void ofSeveralChangesAllCountOrNone() {
    assertThatThrownBy(() ->
            change(RuntimeOverrides.NONE, set(null, "10.0.0.1", 7), set(null, "10.0.0.77", 7)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("10.0.0.77");
  }

  @Test
  void resetMakesTheFileCount() {
    RuntimeOverrides set =
        change(RuntimeOverrides.NONE, set(null, "10.0.0.1", 7), set(null, "10.0.0.2", 0));
    RuntimeOverrides one = change(set, ServiceChange.of(Operation.RESET, null, "10.0.0.1"));
    assertThat(one.all()).extracting(ServiceOverride::real).containsExactly("10.0.0.2:80");
    assertThat(change(set, ServiceChange.of(Operation.RESET, null, null)).all()).isEmpty();
    assertThat(change(set, ServiceChange.of(Operation.RESET, "192.0.2.10:80", null)).all())
        .extracting(ServiceOverride::service)
        .containsExactly("192.0.2.10:443/tcp");
  }

  @Test
  void aReloadNamesTheLinesThatDoNotCount() {
    RuntimeOverrides set = change(RuntimeOverrides.NONE, set(null, "10.0.0.2", 5));
    assertThat(OverrideFormatter.describeOverridden(set, FILE))
        .containsExactly(
            "10.0.0.2:80 of 192.0.2.10:80/tcp keeps weight 5, and the file has 3; 'sluice"
                + " reset real 10.0.0.2:80 --service 192.0.2.10:80/tcp' removes the override");
    assertThat(set.hasTarget(set.all().getFirst(), Map.of())).isFalse();
    RuntimeOverrides drained =
        change(set, ServiceChange.of(Operation.DRAIN, "192.0.2.10:80", null));
    assertThat(OverrideFormatter.describeOverridden(drained, FILE))
        .anyMatch(line -> line.contains("'sluice undrain service 192.0.2.10:80/tcp'"));
  }

  @Test
  void aServerOfTheOtherFamilyIsRefused() {
    ServiceChange add =
        new ServiceChange(Operation.ADD, "192.0.2.10:80", "2001:db8::1", null, null, null, null);
    assertThatThrownBy(() -> change(RuntimeOverrides.NONE, add))
        .hasMessageContaining("address family");
  }

  /** Also for a server that the file gets later. */
  @Test
  void aServiceIsDrainedAsAWhole() {
    RuntimeOverrides drained =
        change(RuntimeOverrides.NONE, ServiceChange.of(Operation.DRAIN, "192.0.2.10:80", null));
    assertThat(drained.all()).hasSize(1);
    assertThat(http(drained)).isEqualTo("10.0.0.1:80 1 DRAIN, 10.0.0.2:80 3 DRAIN");
    assertThatThrownBy(
            () -> change(drained, ServiceChange.of(Operation.UNDRAIN, null, "10.0.0.1:80")))
        .hasMessageContaining("sluice undrain service 192.0.2.10:80/tcp");
    assertThat(change(drained, ServiceChange.of(Operation.UNDRAIN, "192.0.2.10:80", null)).all())
        .isEmpty();
  }

  /** The file got it meanwhile. */
  @Test
  void aServerThatWasAddedAndWrittenIsRemoved() {
    var added =
        new ServiceOverride(
            "192.0.2.10:80/tcp",
            "10.0.0.2:80",
            null,
            null,
            NOW.toString(),
            null,
            null,
            true,
            false,
            null);
    RuntimeOverrides removed =
        change(
            new RuntimeOverrides(List.of(added), Map.of(), ClientBlocks.NONE, CompactDrains.NONE),
            ServiceChange.of(Operation.REMOVE, null, "10.0.0.2"));
    assertThat(http(removed)).isEqualTo("10.0.0.1:80 1");
  }

  @Test
  void invalidContentInTheFileIsDetected() {
    for (String service : List.of("192.0.2.10:80/tcq", "moon", "fwmark x")) {
      var wrong =
          new ServiceOverride(
              service, null, null, null, NOW.toString(), null, null, false, true, null);
      assertThatThrownBy(() -> RuntimeOverrides.validate(wrong))
          .isInstanceOf(RuntimeException.class);
    }
  }

  /** A later file may have what an added server cannot take over: the daemon has to start. */
  @Test
  void aScriptInTheFileStopsNobody() {
    Map<VirtualServer.Key, VirtualServer> scripted =
        services(
            """
            virtual_server 192.0.2.10 80 {
              protocol TCP
              real_server 10.0.0.1 80 {
                MISC_CHECK {
                  misc_path /bin/true
                }
              }
            }
            """);
    ServiceChange add =
        new ServiceChange(Operation.ADD, "192.0.2.10:80", "10.0.0.9", null, null, null, null);
    RuntimeOverrides added = change(RuntimeOverrides.NONE, add);
    VirtualServer of =
        added.applyTo(scripted, NOW).get(ServiceSelectors.parseServiceId("192.0.2.10:80/tcp"));
    assertThat(Objects.requireNonNull(of).realServers()).hasSize(2);
    assertThatThrownBy(
            () -> OverrideEditor.apply(RuntimeOverrides.NONE, List.of(add), scripted, _ -> of, NOW))
        .hasMessageContaining("checked by a script");
  }
}
