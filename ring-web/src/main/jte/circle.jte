@import io.ringdaemon.web.page.Circle
@param Circle circle
<figure class="circle" data-key="circle">
<svg viewBox="0 0 360 360" role="img" aria-label="${circle.words()}">
<defs><pattern id="hatch" width="7" height="7" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><rect class="hatch" width="3" height="7"/></pattern></defs>
@for(var piece : circle.pieces())
<path class="${piece.style()}" d="${piece.path()}"><title>${piece.title()}</title></path>
@if(piece.down())<path class="down" fill="url(#hatch)" d="${piece.path()}"/>@endif
@endfor
@for(var letter : circle.letters())
<text x="${letter.x()}" y="${letter.y()}">${letter.text()}</text>
@endfor
<text class="middle" x="180" y="180">all keys</text>
@if(!circle.pointer().isEmpty())
<path class="pointer" d="${circle.pointer()}"><title>The key</title></path>
@endif
</svg>
<figcaption>
@if(circle.tokens())Outer ring: who owns each range of keys. Inner ring: each instance's total.@elseif(circle.legend().isEmpty())Each instance's share of all keys while all are healthy.@else Shares of all keys by zone, while all instances are healthy.
<span class="legend">@for(var entry : circle.legend())<span><span class="mark ${entry.style()}"></span> <bdi>${entry.name()}</bdi></span> @endfor</span>
@endif
@if(!circle.other().isEmpty()) <a href="${circle.other()}">${circle.tokens() ? "Hide tokens" : "Show tokens"}</a>@endif
</figcaption>
</figure>
