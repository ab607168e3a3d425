/**
 * The interface between the sluice daemon and its clients: the request and response records with
 * their JSON encoding, the table of operations, and both sides of the control socket.
 */
module dev.sluice.api {
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;
  requires transitive io.avaje.json;
  requires transitive io.avaje.jsonb;
  requires tools.jackson.core;

  provides io.avaje.jsonb.spi.JsonbExtension with
      dev.sluice.api.jsonb.GeneratedJsonComponent;

  exports dev.sluice.api;
  exports dev.sluice.api.command;
  exports dev.sluice.api.config;
  exports dev.sluice.api.control;
  exports dev.sluice.api.event;
  exports dev.sluice.api.input;
  exports dev.sluice.api.ipvs;
  exports dev.sluice.api.loss;
  exports dev.sluice.api.maintenance;
  exports dev.sluice.api.override;
  exports dev.sluice.api.problem;
  exports dev.sluice.api.request;
  exports dev.sluice.api.rollout;
  exports dev.sluice.api.status;
  exports dev.sluice.api.token;
  exports dev.sluice.api.trace;
  exports dev.sluice.api.why;
}
