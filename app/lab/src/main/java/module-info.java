/**
 * Builds test networks from network namespaces on one computer, for {@code sluice demo} and the
 * scenario tests.
 */
module dev.sluice.lab {
  requires dev.sluice.linux;
  requires static transitive org.jspecify;
  requires io.avaje.jsonb;

  exports dev.sluice.lab;
}
