package dev.sluice.http.handler;

import com.sun.net.httpserver.Headers;
import dev.sluice.http.access.HttpError;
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

/**
 * Serves a static file of the dashboard, the web page that the build generates from {@code
 * src/main/web}. Each file is loaded from the class path at its first request, and is then cached
 * in plain and gzip form. An ETag lets browsers revalidate their copy. Any request thread may call
 * {@link #send}.
 */
final class DashboardFile {
  private static final Map<String, String> TYPES =
      Map.of(
          "index.html", "text/html; charset=utf-8",
          "page.js", "text/javascript; charset=utf-8",
          "page.css", "text/css; charset=utf-8");

  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private static final int TAG_DIGITS = 16;
  private static final Map<String, DashboardFile> CACHE = new ConcurrentHashMap<>();

  private final String type;
  private final byte[] plain;

  /** The contents compressed with gzip. */
  private final byte[] gzipped;

  /**
   * The ETag, a digest of the contents. It is sent as a weak ETag, because the gzip form has the
   * same one.
   */
  private final String tag;

  private DashboardFile(String type, byte[] plain, byte[] gzipped) {
    this.type = type;
    this.plain = plain;
    this.gzipped = gzipped;
    this.tag = tag(plain);
  }

  /** Returns the name of the dashboard file at a URL path, or null if there is none. */
  static @Nullable String name(String path) {
    String name = path.equals("/") ? "index.html" : path.substring(1);
    return TYPES.containsKey(name) ? name : null;
  }

  /** Sends a file, or status 304 if the browser's copy is current. */
  static @Nullable HttpError send(String name, Headers requestHeaders, HttpResponseWriter response)
      throws IOException {
    DashboardFile file = CACHE.get(name);
    if (file == null) {
      file = read(name);
      if (file == null) {
        return new HttpError(
            404,
            "this build has no web page, because there was no Node.js 26 when it was made: install"
                + " that, and run './dev build' in the sources; /api/v1/overview has the same facts");
      }
      CACHE.put(name, file);
    }
    boolean notModified = file.matchesETag(requestHeaders.getOrDefault("If-None-Match", List.of()));
    response.begin(notModified ? 304 : 200, file.type);
    response.header("Cache-Control", "no-cache");
    response.header("ETag", "W/" + file.tag);
    response.header("Vary", "Accept-Encoding");
    response.header("Content-Security-Policy", CONTENT_SECURITY_POLICY);
    response.header("Referrer-Policy", "no-referrer");
    if (!notModified) {
      boolean useGzip = HttpResponseWriter.acceptsGzip(requestHeaders.getFirst("Accept-Encoding"));
      if (useGzip) {
        response.header("Content-Encoding", "gzip");
      }
      response.write(useGzip ? file.gzipped : file.plain);
    }
    return null;
  }

  /**
   * Evaluates {@code If-None-Match} (RFC 9110, 13.1.2): any tag in the list matches, weak or not. A
   * proxy that compresses the file makes the tag weak.
   */
  private boolean matchesETag(List<String> tags) {
    return tags.stream().anyMatch(t -> t.contains(tag) || t.strip().equals("*"));
  }

  private static @Nullable DashboardFile read(String name) throws IOException {
    byte[] plain;
    try (var in = DashboardFile.class.getResourceAsStream("/dev/sluice/http/page/" + name)) {
      if (in == null) {
        return null;
      }
      plain = in.readAllBytes();
    }
    var gzipped = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(gzipped)) {
      gzip.write(plain);
    }
    String type = TYPES.get(name);
    return new DashboardFile(type == null ? "" : type, plain, gzipped.toByteArray());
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
