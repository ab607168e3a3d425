package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.diff.ConfigurationChanges;
import dev.sluice.config.model.Configuration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The block {@code kubernetes}, and what {@code check} and a reload say about it. */
class KubernetesBlockTest {
  private static final String INSTANCE =
      "vrrp_instance web {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress {\n192.0.2.10\n}\n}\n";
  private static final String WHOLE = "kubeconfig /k\ncarried_by web\npool a 192.0.2.100-199\n";

  private static LoadResult load(String lines) {
    return ConfigLoader.parse(
        "x", INSTANCE + "kubernetes {\n" + lines + "}\n", new FakeEnvironment().script("/k"));
  }

  private static List<String> errors(String lines) {
    return load(lines).diagnostics().stream()
        .filter(d -> d.severity() == Diagnostic.Severity.ERROR)
        .map(Diagnostic::message)
        .toList();
  }

  @Test
  void poolsAreRangesAndPrefixesOfBothFamilies() {
    LoadResult loaded = load(WHOLE + "pool b 198.51.100.0/30 2001:db8::100/120 on_request\n");
    assertThat(loaded.diagnostics())
        .noneMatch(d -> d.code().contains("kube") || d.code().startsWith("not-a"));
    assertThat(Objects.requireNonNull(loaded.configuration().kubernetes()).pools())
        .map(pool -> pool.ranges() + " " + pool.onRequest())
        .containsExactly(
            "[192.0.2.100-192.0.2.199] false",
            "[198.51.100.0-198.51.100.3, 2001:db8::100-2001:db8::1ff] true");
  }

  @Test
  void whatIpvsCannotDoIsNamed() {
    assertThat(load(WHOLE).onIpvs()).isEmpty();
    String sync = "}\nconnection_sync {\nkey /k\npeer 192.0.2.2\n";
    assertThat(load(WHOLE + "method nodeport\nlb_algo maglev\n" + sync).onIpvs())
        .map(Diagnostic::message)
        .containsExactlyInAnyOrder(
            "kubernetes has method nodeport, which the kernel's IPVS does not support",
            "kubernetes has lb_algo maglev, which the kernel's IPVS does not support");
  }

  @Test
  void falseAfterAlsoWithoutClassTakesNobodysServices() {
    Configuration loaded = load(WHOLE + "also_without_class false\n").configuration();
    assertThat(Objects.requireNonNull(loaded.kubernetes()).alsoWithoutClass()).isFalse();
  }

  @Test
  void aBlockThatCannotWorkIsLeftOutWithAnError() {
    Map.of(
            WHOLE.replace("kubeconfig /k\n", ""),
            "has no kubeconfig",
            WHOLE.replace("pool a 192.0.2.100-199\n", ""),
            "has no pool",
            WHOLE.replace("web", "wep"),
            "no vrrp_instance 'wep'",
            WHOLE.replace("web", "announce"),
            "no announce block",
            WHOLE + "method pods\n",
            "no pod_network")
        .forEach((lines, error) -> {
          assertThat(errors(lines)).singleElement().asString().contains(error);
          assertThat(load(lines).configuration().kubernetes()).isNull();
        });
    assertThat(errors(WHOLE + "pool b 192.0.2.0/25\n")).containsExactly("pool b overlaps pool a");
  }

  @Test
  void aTypingErrorThatWouldDropServicesCountsAsALoss() {
    Configuration before =
        load(WHOLE + "pool b 198.51.100.0/24\nalso_without_class\n").configuration();
    Configuration after =
        load(WHOLE + "pool b 198.51.100.0/42\nalso_witout_class\n").configuration();
    assertThat(ConfigurationChanges.lost(before, after, true, true))
        .containsExactly("kubernetes pool b", "kubernetes also_without_class");
  }

  @Test
  void soDoesOneThatWouldFailEveryNodeOrChangeTheSourceOfFullNat() {
    Configuration before =
        load(WHOLE + "node_check_port 0\nlocal_address 192.0.2.5\n").configuration();
    Configuration after =
        load(WHOLE + "node_chek_port 0\nlocal_adress 192.0.2.5\n").configuration();
    assertThat(ConfigurationChanges.lost(before, after, true, true))
        .containsExactly("kubernetes node_check_port 0", "kubernetes local_address 192.0.2.5");
  }
}
