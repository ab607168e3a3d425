package dev.sluice.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.ApiJson;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.request.Request;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ControlTest {
  private static final Request STATUS = new Request.Status();

  @TempDir Path folder;
  private RuntimeDir runtime;

  @BeforeEach
  void place() {
    runtime = new RuntimeDir(folder.resolve("run"), folder.resolve("state"));
  }

  @Test
  void answersAndLeavesNoSocketBehind() throws Exception {
    try (var _ =
        ControlServer.open(
            runtime, (request, _) -> Lines.answer("{\"verb\":\"" + request.verb() + "\"}"))) {
      assertThat(Lines.ask(runtime, STATUS)).isEqualTo("{\"verb\":\"status\"}");
    }
    assertThat(runtime.controlSocket()).doesNotExist();
  }

  /** The folder's group may be anybody's. */
  @Test
  void onlyAGroupThatIsMeantForItMayUseTheSocket() throws Exception {
    String ours = Files.readAttributes(folder, PosixFileAttributes.class).group().getName();
    assertThat(modeWithGroup(ours)).isEqualTo("rw-rw----");
    assertThat(modeWithGroup("no-such-group")).isEqualTo("rw-------");
  }

  private String modeWithGroup(String group) throws IOException {
    try (var _ =
        ControlServer.open(
            runtime, (_, _) -> Lines.EMPTY, ClientLimits.DEFAULT, group, "nor-this-one")) {
      return PosixFilePermissions.toString(Files.getPosixFilePermissions(runtime.controlSocket()));
    }
  }

  @Test
  void withoutADaemonTheClientSaysWhatToDo() {
    assertThatThrownBy(() -> Lines.ask(runtime, STATUS))
        .isInstanceOf(ControlClient.NoDaemonException.class)
        .hasMessageContaining(runtime.controlSocket().toString())
        .hasMessageContaining("sluice run -f FILE");
  }

  @Test
  void systemdIsAdvisedBeforeADaemonInTheForeground() {
    assertThat(ControlClient.howToStart(false, false))
        .startsWith("start one with 'systemctl start sluice'")
        .contains("'sluice run -f FILE' (in the foreground)");
    assertThat(ControlClient.howToStart(true, false)).doesNotContain("sluice run");
    assertThat(ControlClient.howToStart(false, true)).doesNotContain("systemctl");
  }

  @Test
  void aStaleSocketIsReplacedAndALivingOneIsNot() throws Exception {
    Files.createDirectories(runtime.directory());
    Files.createFile(runtime.controlSocket());
    try (var _ = ControlServer.open(runtime, (_, _) -> Lines.EMPTY)) {
      assertThatThrownBy(() -> ControlServer.open(runtime, (_, _) -> Lines.EMPTY))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("another sluice serves");
    }
  }

  @Test
  void rubbishGetsASentenceAndTheDaemonGoesOn() throws Exception {
    try (var _ =
        ControlServer.open(
            runtime,
            (request, _) -> {
              if (request instanceof Request.Metrics) {
                throw new IllegalStateException("secret detail");
              }
              return Lines.EMPTY;
            })) {
      assertThat(failure(raw("certainly not json\n")).error()).contains("not a request");
      byte[] latin1 = "{\"verb\":\"gr\u00fcn\"}\n".getBytes(StandardCharsets.ISO_8859_1);
      assertThat(failure(raw(latin1)).error()).contains("UTF-8");
      assertThat(failure(raw("{}\n")).error()).isNotEmpty();
      assertThatThrownBy(() -> Lines.ask(runtime, new Request.Metrics()))
          .hasMessageContaining("metrics")
          .hasMessageNotContaining("secret");
      assertThat(failure(raw("{\"verb\":\"of-tomorrow\"}\n")))
          .matches(Failure::isUnknownRequest)
          .extracting(Failure::error)
          .asString()
          .contains("'of-tomorrow'");
      assertThat(raw("x".repeat(2 * ClientLimits.DEFAULT.request()))).isEmpty();
      assertThat(Lines.ask(runtime, STATUS)).isEqualTo("{}");
    }
  }

  private static Failure failure(String answer) {
    return ApiJson.from(Failure.class, answer);
  }

  private String raw(String text) throws IOException {
    return raw(text.getBytes(StandardCharsets.UTF_8));
  }

  private String raw(byte[] request) throws IOException {
    try (var channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.connect(UnixDomainSocketAddress.of(runtime.controlSocket()));
      try {
        ByteBuffer out = ByteBuffer.wrap(request);
        while (out.hasRemaining()) {
          channel.write(out);
        }
        ByteBuffer in = ByteBuffer.allocate(4096);
        int n = channel.read(in);
        return n <= 0 ? "" : new String(in.array(), 0, n, StandardCharsets.UTF_8).strip();
      } catch (IOException closed) {
        return "";
      }
    }
  }
}
