/**
 * Decides whether a change of the configuration has cost a service its clients. The trial of {@code
 * apply --all} and the daemon's warning after a reload share these rules.
 */
@NullMarked
package dev.sluice.api.loss;

import org.jspecify.annotations.NullMarked;
