package dev.sluice.cli.why;

import dev.sluice.api.ExitCode;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.CaptureAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Verb;
import dev.sluice.linux.FileError;
import dev.sluice.linux.process.WindowSize;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** {@code sluice trace --pcap}: fetches frames from the daemon, and writes them as they come. */
final class Capture {
  static final String STANDARD_OUTPUT = "-";

  /** The plane keeps only the newest 1,024 packets. */
  private static final Duration PERIOD = Duration.ofMillis(20);

  private final Verb.Context context;
  private final @Nullable String host;
  private final int port;

  Capture(Verb.Context context, @Nullable String host, int port) {
    this.context = context;
    this.host = host;
    this.port = port;
  }

  /** Captures at most so many packets, until a time of {@link System#nanoTime}. */
  int run(String file, int most, long end) {
    if (file.isEmpty()) {
      throw CommandException.usage(
          "trace: --pcap needs the name of a file, or '-' for standard output");
    }
    // A terminal would obey escape sequences in the packets.
    if (file.equals(STANDARD_OUTPUT) && WindowSize.ofOutput() != null) {
      throw CommandException.usage(
          "trace: --pcap - writes binary data: pipe it, as in '| tshark -r -', or name a file");
    }
    // Before the file is opened: without a daemon an earlier capture stays.
    int after = ask(-1).last();
    if (file.equals(STANDARD_OUTPUT)) {
      PrintStream out = context.terminal().raw();
      copy(
          after,
          most,
          end,
          bytes -> {
            out.write(bytes, 0, bytes.length);
            return !out.checkError();
          });
      return ExitCode.OK;
    }
    try (OutputStream out = open(Path.of(file))) {
      copy(after, most, end, bytes -> write(out, bytes));
      return ExitCode.OK;
    } catch (UncheckedIOException e) {
      throw cannotWrite(file, e.getCause());
    } catch (IOException e) {
      throw cannotWrite(file, e);
    }
  }

  /**
   * @param out takes bytes; false: its reader has left
   */
  private void copy(int first, int most, long end, Predicate<byte[]> out) {
    var file = new Pcapng();
    int after = first;
    long written = 0;
    long missed = 0;
    context.terminal().complain("capturing; Ctrl-C ends it");
    while (out.test(file.take()) && written < most && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(PERIOD.toNanos());
      CaptureAnswer answer = ask(after);
      after = answer.last();
      for (CaptureAnswer.Frame frame : Objects.requireNonNull(answer.frames())) {
        if (written < most) {
          file.add(frame);
          written++;
        }
      }
      if (missed == 0 && answer.missed() > 0) {
        context
            .terminal()
            .complain(
                "packets come too fast, and some are missing: select fewer with --host or --port");
      }
      missed += answer.missed();
    }
    context
        .terminal()
        .complain(
            written + (written == 1 ? " packet" : " packets") + " captured, " + missed + " missed");
  }

  private CaptureAnswer ask(int after) {
    var question = new Request.Trace(new TraceQuestion(host, port, after, true));
    CaptureAnswer answer = DaemonQuestion.ask(context.runtime(), question, CaptureAnswer.class);
    if (answer.frames() == null) {
      throw CommandException.failed(
          "the daemon is older than this command and cannot capture packets: restart it");
    }
    return answer;
  }

  /** A new file is private: it has what clients sent. */
  private static OutputStream open(Path file) throws IOException {
    return Channels.newOutputStream(
        Files.newByteChannel(
            file,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))));
  }

  private static boolean write(OutputStream out, byte[] bytes) {
    try {
      out.write(bytes);
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static CommandException cannotWrite(String file, @Nullable IOException cause) {
    return CommandException.failed(
        "cannot write " + file + (cause == null ? "" : ": " + FileError.reason(cause)));
  }
}
