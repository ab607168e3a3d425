/**
 * Requests and answers of the control socket; their fields are the JSON. Fields are added, never
 * renamed.
 */
@NullMarked
package dev.sluice.api;

import org.jspecify.annotations.NullMarked;
