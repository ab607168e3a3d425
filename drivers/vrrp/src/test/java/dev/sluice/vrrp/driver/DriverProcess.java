package dev.sluice.vrrp.driver;

import dev.sluice.linux.testing.TestNet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** The driver in a process of its own, to be killed and stopped. */
final class DriverProcess implements AutoCloseable {
  private final Path file;
  private final Path log;
  private final Process process;

  /** {@code wrapper}: a command that becomes the process, such as setpriv with its options. */
  DriverProcess(String namespace, String configuration, String... wrapper) {
    this(namespace, configuration, List.of(), wrapper);
  }

  /** One that leaves its files for a successor; see {@link TestRouter}. */
  DriverProcess(String namespace, String configuration, Path lastAdverts) {
    this(namespace, configuration, List.of(lastAdverts.toString()), new String[0]);
  }

  private DriverProcess(
      String namespace, String configuration, List<String> arguments, String[] wrapper) {
    try {
      file = Files.writeString(Files.createTempFile("slcv", ".conf"), configuration);
      log = Files.createTempFile("slcv", ".log");
      List<String> command = new ArrayList<>(List.of("ip", "netns", "exec", namespace));
      command.addAll(List.of(wrapper));
      command.addAll(List.of(java(), "-Xmx64m"));
      command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto"));
      command.addAll(List.of("--enable-native-access=ALL-UNNAMED", "-cp", classPath()));
      command.addAll(List.of(DriverProcess.class.getName(), file.toString()));
      command.addAll(arguments);
      process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String java() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  private static String classPath() {
    String surefire = System.getProperty("surefire.test.class.path");
    return surefire != null ? surefire : System.getProperty("java.class.path");
  }

  /** The process's output. */
  String log() {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A signal by name: "KILL", "STOP", "CONT". */
  void signal(String name) {
    // "ip netns exec" becomes the program that it runs: this is the JVM's number.
    String _ = TestNet.run(List.of("kill", "-" + name, String.valueOf(process.pid())));
  }

  @Override
  public void close() {
    process.destroyForcibly();
    process.onExit().join();
    try {
      Files.deleteIfExists(file);
      Files.deleteIfExists(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The process. */
  public static void main(String[] args) throws IOException, InterruptedException {
    String text = Files.readString(Path.of(args[0]));
    VrrpDriver driver =
        VrrpDriver.start(
            System.out::println,
            args.length > 1 ? Path.of(args[1]) : null,
            VrrpNftablesFirewall.DEFAULT_TABLE);
    TestRouter.submit(driver, TestRouter.desired(text)).join();
    new CountDownLatch(1).await();
  }
}
