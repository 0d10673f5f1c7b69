@import io.ringdaemon.web.page.Timeline
@import io.ringdaemon.web.health.Wording
@param Timeline timeline
<div class="card timeline" role="img" aria-label="Time line of the table below">
@for(var lane : timeline.lanes())
<bdi>${Wording.shown(lane.name())}</bdi>
<svg height="40"><rect class="ground" y="27" width="100%" height="2"/>
@for(var bar : lane.bars())<g class="${bar.level().style()}"><title>${bar.title()}</title><rect x="${bar.left()}" y="20" width="${bar.width()}" height="16" rx="2"/><text x="${bar.middle()}" y="14">${bar.level().sign()}</text></g>@endfor
</svg>
@endfor
<p class="sub">@for(var label : timeline.axis())<span>${label}</span>@endfor</p>
</div>
