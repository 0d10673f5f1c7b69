@import io.ringdaemon.web.page.Zones
@param Zones zones
<section aria-labelledby="zones-title" data-key="zones">
<h2 id="zones-title">Zones</h2>
<table class="zones">
<thead><tr><th scope="col">Zone</th><th scope="col" class="number">Instances</th><th scope="col" class="number">Problems</th><th scope="col">Share of keys</th><th scope="col">Largest share</th><th scope="col">Smallest share</th></tr></thead>
<tbody>
@for(var line : zones.lines())
<tr class="${line.manyProblems() ? "alarm" : ""}">
<th scope="row"><a href="${line.href()}#instances-title"><bdi>${line.name()}</bdi></a></th>
<td data-label="Instances" class="number">${line.count()}</td>
<td data-label="Problems" class="number">@if(line.problems() > 0)<a class="problems" href="${line.problemsHref()}#instances-title">${line.problems()}<span class="vh"> problems</span></a>@else 0@endif</td>
<td data-label="Share of keys"><span><svg class="bar" width="90" height="8" aria-hidden="true"><rect class="ground" width="90" height="8" rx="4"/><rect class="filled" width="${line.bar()}%" height="8" rx="4"/></svg> ${line.share()}</span></td>
<td data-label="Largest share"><span><a href="${line.largest().href()}"><bdi>${line.largest().name()}</bdi></a> ${line.largest().share()}</span></td>
<td data-label="Smallest share"><span><a href="${line.smallest().href()}"><bdi>${line.smallest().name()}</bdi></a> ${line.smallest().share()}</span></td>
</tr>
@endfor
</tbody>
</table>
@if(zones.more() > 0)<p>and ${zones.more()} more zones</p>@endif
</section>
