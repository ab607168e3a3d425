/** The plugin that talks to a Kubernetes API server, by fabric8's client. It decides nothing. */
@NullMarked
package dev.sluice.kubernetes;

import org.jspecify.annotations.NullMarked;
