package dev.sluice.http.answer;

import com.sun.net.httpserver.Headers;
import dev.sluice.http.access.Refusal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** A file of the web page, which the build makes of {@code src/main/web}. */
final class PageFile {
  private static final Map<String, String> TYPES =
      Map.of(
          "index.html", "text/html; charset=utf-8",
          "page.js", "text/javascript; charset=utf-8",
          "page.css", "text/css; charset=utf-8");

  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private static final int TAG_DIGITS = 16;
  private static final Map<String, PageFile> READ = new ConcurrentHashMap<>();

  private final String type;
  private final byte[] plain;

  /** The same by gzip. */
  private final byte[] packed;

  /** Changes with the contents; the packed file has the same, so it counts as a weak one. */
  private final String tag;

  private PageFile(String type, byte[] plain, byte[] packed) {
    this.type = type;
    this.plain = plain;
    this.packed = packed;
    this.tag = tag(plain);
  }

  /** The name of the file that a path means; null: none. */
  static @Nullable String name(String path) {
    String name = path.equals("/") ? "index.html" : path.substring(1);
    return TYPES.containsKey(name) ? name : null;
  }

  /** Sends a file, unless the browser has it. */
  static @Nullable Refusal send(String name, Headers asked, Reply reply) throws IOException {
    PageFile file = READ.get(name);
    if (file == null) {
      file = read(name);
      if (file == null) {
        return new Refusal(
            404,
            "this build has no web page, because there was no Node.js when it was made: install"
                + " that, and run './dev build' in the sources; /api/v1/overview has the same facts");
      }
      READ.put(name, file);
    }
    boolean known = file.isKnown(asked.getOrDefault("If-None-Match", List.of()));
    reply.begin(known ? 304 : 200, file.type);
    reply.header("Cache-Control", "no-cache");
    reply.header("ETag", "W/" + file.tag);
    reply.header("Vary", "Accept-Encoding");
    reply.header("Content-Security-Policy", POLICY);
    reply.header("Referrer-Policy", "no-referrer");
    if (!known) {
      boolean packs = Reply.takesGzip(asked.getFirst("Accept-Encoding"));
      if (packs) {
        reply.header("Content-Encoding", "gzip");
      }
      reply.write(packs ? file.packed : file.plain);
    }
    return null;
  }

  /** RFC 9110, 13.1.2: any of a list, weak or not; a proxy that packs the file makes it weak. */
  private boolean isKnown(List<String> tags) {
    return tags.stream().anyMatch(t -> t.contains(tag) || t.strip().equals("*"));
  }

  private static @Nullable PageFile read(String name) throws IOException {
    byte[] plain;
    try (var in = PageFile.class.getResourceAsStream("/dev/sluice/http/page/" + name)) {
      if (in == null) {
        return null;
      }
      plain = in.readAllBytes();
    }
    var packed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(packed)) {
      gzip.write(plain);
    }
    String type = TYPES.get(name);
    return new PageFile(type == null ? "" : type, plain, packed.toByteArray());
  }

  private static String tag(byte[] of) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(of);
      return "\"" + HexFormat.of().formatHex(digest).substring(0, TAG_DIGITS) + "\"";
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
