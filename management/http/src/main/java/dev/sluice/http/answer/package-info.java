/** Requests to answers. */
@NullMarked
package dev.sluice.http.answer;

import org.jspecify.annotations.NullMarked;
