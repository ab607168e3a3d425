package dev.sluice.kubernetes;

import dev.sluice.linux.process.HostToolRunner;
import io.fabric8.kubernetes.api.model.ExecConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs the {@code exec} credential plugin of a {@link Kubeconfig}, and parses the credentials that
 * it prints. The calling thread blocks until the plugin exits or times out. fabric8's own
 * implementation is not used, because it mixes standard output with standard error, and hides
 * failures.
 */
final class ExecCredentialPlugin {
  private static final int TIMEOUT_SECONDS = 30;
  private static final int MAX_OUTPUT_BYTES = 1 << 20;

  private ExecCredentialPlugin() {}

  /**
   * Runs the plugin. Error messages never quote its output, which may contain credentials.
   *
   * @param cluster the cluster's description, for a plugin with {@code provideClusterInfo}
   */
  static KubernetesCredentials run(ExecConfig exec, Map<String, Object> cluster, Path kubeconfig)
      throws IOException {
    String program = String.valueOf(exec.getCommand());
    List<String> command = new ArrayList<>();
    command.add(
        program.contains("/")
            ? kubeconfig.toAbsolutePath().resolveSibling(program).toString()
            : program);
    Stream.ofNullable(exec.getArgs()).forEach(command::addAll);
    var builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
    Stream.ofNullable(exec.getEnv())
        .flatMap(List::stream)
        .forEach(v -> builder.environment().put(v.getName(), Objects.toString(v.getValue(), "")));
    Map<String, Object> spec =
        Boolean.TRUE.equals(exec.getProvideClusterInfo())
            ? Map.of("interactive", false, "cluster", cluster)
            : Map.of("interactive", false);
    builder
        .environment()
        .put(
            "KUBERNETES_EXEC_INFO",
            JsonMapper.shared()
                .writeValueAsString(
                    Map.of(
                        "kind",
                        "ExecCredential",
                        "apiVersion",
                        String.valueOf(exec.getApiVersion()),
                        "spec",
                        spec)));
    try {
      return parse(output(builder));
    } catch (IOException e) {
      throw new IOException(
          "the exec plugin %s failed: %s; 'kubectl --kubeconfig %s get nodes' shows its messages"
              .formatted(program, e.getMessage(), kubeconfig),
          e);
    }
  }

  private static byte[] output(ProcessBuilder builder) throws IOException {
    Process process = HostToolRunner.startAsScript(builder);
    try {
      process.getOutputStream().close();
      var output = new FutureTask<>(() -> process.getInputStream().readNBytes(MAX_OUTPUT_BYTES));
      Thread.ofPlatform().name("sluice-exec-plugin").daemon().start(output);
      int status = process.onExit().get(TIMEOUT_SECONDS, TimeUnit.SECONDS).exitValue();
      if (status != 0) {
        throw new IOException("exit status " + status);
      }
      return output.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("no answer in " + TIMEOUT_SECONDS + " s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the connection is being closed", e);
    } finally {
      if (process.isAlive()) {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
      }
    }
  }

  private static KubernetesCredentials parse(byte[] output) throws IOException {
    try {
      JsonNode status = JsonMapper.shared().readTree(output).path("status");
      String expires = status.path("expirationTimestamp").stringValue("");
      var found =
          new KubernetesCredentials(
              status.path("token").stringValue(""),
              status.path("clientCertificateData").stringValue(""),
              status.path("clientKeyData").stringValue(""),
              expires.isEmpty() ? Instant.MAX : Instant.parse(expires));
      if (!found.isEmpty()) {
        return found;
      }
    } catch (RuntimeException _) {
      // The parser's message would quote the token.
    }
    throw new IOException("it printed no ExecCredential with a token or certificate");
  }
}
