@import io.ringdaemon.web.page.Outcome
@param Outcome outcome
@param String close
<section class="outcome verdict ${outcome.complete() ? "well" : "warning"}" aria-label="Result">
<p role="status"><b><bdi>${outcome.what()}</bdi></b> <a href="${close}">Close</a></p>
@if(!outcome.lines().isEmpty())
<ul>
@for(var line : outcome.lines())
<li>@if(!line.href().isEmpty())<a href="${line.href()}"><bdi>${line.node()}</bdi></a>: @elseif(!line.node().isEmpty())<bdi>${line.node()}</bdi>: @endif<bdi>${line.text()}</bdi></li>
@endfor
</ul>
@endif
</section>
