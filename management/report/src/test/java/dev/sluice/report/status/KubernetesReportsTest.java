package dev.sluice.report.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.director.port.DirectorInput.Kubernetes.Origin;
import dev.sluice.discovery.kubernetes.HostNetwork;
import dev.sluice.discovery.kubernetes.KubernetesAddressPolicy;
import dev.sluice.discovery.kubernetes.KubernetesPlan;
import dev.sluice.discovery.kubernetes.KubernetesSnapshot;
import dev.sluice.discovery.kubernetes.KubernetesWatcher;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class KubernetesReportsTest {
  private @Nullable String writeFault = "services/status is forbidden";

  private @Nullable String portsFault = "the kernel has no nf_tables";

  private List<Problem> problems() {
    var settings =
        new Kubernetes(
            Path.of("kubeconfig"),
            "web",
            List.of(),
            "ours",
            false,
            Kubernetes.Method.DIRECT,
            "wrr",
            List.of(),
            List.of(),
            Duration.ofSeconds(2),
            10256,
            null);
    var plan =
        new KubernetesPlan(
            new KubernetesAddressPolicy(settings, Set.of(), null, HostNetwork.UNKNOWN, null),
            KubernetesSnapshot.EMPTY,
            Set.of(),
            Long.MAX_VALUE,
            null);
    var connected = new KubernetesWatcher.State("", true, Instant.EPOCH, null);
    return new KubernetesReports(
            plan, Origin.NOWHERE, connected, true, writeFault, portsFault, Map.of())
        .problems();
  }

  @Test
  void openPortsAreAProblemUntilTheyAreClosed() {
    var open = ProblemLifecycle.raised(ProblemCode.KUBERNETES_PORTS_OPEN, this::problems);
    portsFault = null;
    open.assertEnded();
  }

  @Test
  void aRefusedWriteIsAProblemUntilOneSucceeds() {
    var refused = ProblemLifecycle.raised(ProblemCode.KUBERNETES_WRITE_FAILED, this::problems);
    assertThat(refused.problem().summary()).endsWith("services/status is forbidden");
    writeFault = null;
    refused.assertEnded();
  }
}
